# Calls the installed modules of Proxmox VE for one host. Its own daemons and pvesh take minutes to start in an emulator.
use v5.36;
use IO::Socket::UNIX;
use JSON;
use PVE::RPCEnvironment;
use PVE::API2::Firewall::Cluster;
use PVE::API2::Firewall::Host;
use PVE::API2::Firewall::VM;
use PVE::API2::Network::SDN;

# The uplink is virtual here. Proxmox VE only adds VLANs to the physical ports of a bridge that is not VLAN-aware.
{
    no warnings qw(once redefine);
    *PVE::IPRoute2::get_physical_bridge_ports = sub { qw(eno1) };
}

my %classes = (
    '/cluster/sdn' => 'PVE::API2::Network::SDN',
    '/cluster/firewall' => 'PVE::API2::Firewall::Cluster',
    '/nodes/(?<node>\w+)/firewall' => 'PVE::API2::Firewall::Host',
    '/nodes/(?<node>\w+)/qemu/(?<vmid>\d+)/firewall' => 'PVE::API2::Firewall::VM',
);

my %actions = (
    api => sub ($method, $path, $values) {
        for my $prefix (keys %classes) {
            next if $path !~ /^$prefix/p;
            my ($rest, %all) = (${^POSTMATCH}, %+, %$values);
            my ($class, $info) = $classes{$prefix}->find_handler($method, $rest, \%all);
            return $class->handle($info, \%all);
        }
        return [];
    },
    sdn => sub {
        PVE::Network::SDN::commit_config();
        PVE::Cluster::cfs_update();
        PVE::Network::SDN::generate_etc_network_config();
        system('ifreload', '-a') == 0 or die "ifreload has failed\n";
        PVE::Network::SDN::generate_frr_config(1);
    },
    firewall => sub { PVE::Firewall::update() },
    plug => sub ($tap, $device) {
        my $net = PVE::QemuServer::Network::parse_net($device);
        PVE::Network::SDN::Zones::tap_create($tap, $net->{bridge});
        PVE::QemuServer::Network::tap_plug($tap, @$net{qw(bridge tag firewall)});
    },
);

PVE::RPCEnvironment->setup_default_cli_env();
my $server = IO::Socket::UNIX->new(Local => '/run/proxmox.sock', Listen => 5) or die $!;
exit if fork;
open STDOUT, '>>', '/run/proxmox.log';
open STDERR, '>&', STDOUT;
while (my $client = $server->accept) {
    my ($action, @arguments) = decode_json(scalar <$client>)->@*;
    PVE::Cluster::cfs_update();
    my $data = eval { $actions{$action}->(@arguments) };
    say $client encode_json($@ ? { error => "$@" } : { data => $data });
}
