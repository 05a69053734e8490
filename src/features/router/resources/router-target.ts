/**
 * Decides which lines a router has after a change. It is an awk program, because it must run on the router: the provider
 * cannot read a configuration before it changes it.
 * Source: vyos/vyos-1x, branches sagitta (1.4) and current: `interface-definitions/` (`<multi/>`); `src/conf_mode/`:
 * `service_dhcp-server.py` (a subnet needs a range or a reservation, and in 1.5 an ID; an enabled server needs an active
 * network with an address of the router, or any active network and a `listen-address` that the router has),
 * `protocols_bgp.py` and `policy.py` (what a line refers to must exist); `src/migration-scripts/dhcp-server`.
 */

/** Exit code if the plan conflicts with the lines of others. */
export const conflictCode = 3;

/**
 * An object is a VLAN, a DHCP network, a list, a neighbor and so on. An entry is a part of one that is only valid as a
 * whole. A mark is a line that identifies its object: it has an address or a name of the cluster.
 */
const terms = String.raw`
    function path(line,  at) { at = index(line, " \047"); return at ? substr(line, 1, at - 1) : line }
    function value(line) { line = substr(line, length(path(line)) + 3); sub(/.$/, "", line); return line }
    function start(line, pattern) { return match(line, "^(" pattern ")") ? substr(line, 1, RLENGTH) : "" }
    function object(line) {
      return start(line, "policy [^ ]+ CLUSTERS-V[46] rule [^ ]+|policy [^ ]+ [^ ]+|interfaces ethernet [^ ]+ vif [^ ]+" \
        "|(service dhcp-server shared-network-name|protocols (bgp (neighbor|peer-group|listen range)|static route6?)|nat source rule) [^ ]+")
    }
    function subnet(line) { return start(line, "service dhcp-server [^ ]+ [^ ]+ subnet [^ ]+") }
    function entry(line) {
      return start(line, "(policy [^ ]+ [^ ]+ rule|service dhcp-server [^ ]+ [^ ]+ subnet [^ ]+ (static-mapping|range)) [^ ]+")
    }
    function is_vlan(line) { return line ~ /^interfaces / }
    function is_mark(line) {
      if (is_vlan(line)) return path(line) ~ / description$/
      return path(line) ~ / (default-router|prefix|import|global|peer-group|source address|interface eth[0-9.]+)$/
    }
    function is_multi(line) { return path(line) ~ /( vif [0-9]+ address| name-server| exclude)$/ }
    function parents(line, all) { line = path(line); do all[line] = 1; while (sub(/ [^ ]+$/, "", line)) }
    function parts(line, all) { all[object(line)] = all[subnet(line)] = all[entry(line)] = 1 }
    function note(text) { print text > notes }`;

/** An object is only taken over with its mark. A recorded one is lost if others use it and nothing identifies it. */
const claims = String.raw`
    function is_taken(o) { return (o in recorded) ? (o in shared) && !(o in known) : (o in exists) && !(o in marked) }
    function refuse(o,  i, n) {
      refused = 1; told[o] = 1
      note("the router already uses \140" o "\140 for something else:")
      for (i = 1; i <= lines; i++) if (object(now[i]) == o && n++ < 5) note("  " now[i])
      note((is_vlan(o) ? "choose another vlanId in the stack file" : "give yours another name or number, or configure this router by hand") \
        "; if it is meant for this cluster, add this on the router: set " mark[o])
    }`;

/** Lines of Orrery stay if the lines of others would be invalid or useless without them. */
const dependencies = String.raw`
    function is_needed(part) { return part != "" && !(part in wanted) && ((part in shared) || (part in used)) }
    function stays(line,  o) {
      o = object(line)
      if (is_taken(o)) return 1
      if (is_vlan(o)) return is_needed(o) && ((o in used) || is_mark(line))
      if (is_needed(entry(line))) return 1
      if (entry(line) != "" && (subnet(line) in leased)) return 0
      return is_needed(subnet(line)) || is_needed(o)
    }
    function refer(line,  name, o, word, n, own) {
      name = value(line)
      for (o in recorded) {
        n = split(o, word, " ")
        if (is_vlan(o)) {
          if (line ~ /(source|listen)-interface / && name == word[3] "." word[5]) used[o] = 1
          if (path(line) ~ / listen-address$/) for (own in ours) if (index(own, o " address \047" name "/") == 1) used[o] = 1
          if (line ~ /^service dhcp-server / && (object(line) in recorded) && !(object(line) in wanted)) used[o] = 1
        } else if (name == word[n] && o ~ /^(policy [^ ]+|protocols bgp peer-group) [^ ]+$/ && path(line) !~ / description$/) used[o] = 1
      }
    }`;

/** The router refuses to delete the last working network of a DHCP server that has other settings. */
const dhcpServer = String.raw`
    function block(address, bits,  byte) {
      split(address, byte, "[./]")
      return int((((byte[1] * 256 + byte[2]) * 256 + byte[3]) * 256 + byte[4]) / 2 ^ (32 - bits))
    }
    function is_connected(cidr,  part, line) {
      sub(/.* /, "", cidr); split(cidr, part, "/")
      for (line in has) if (line ~ /^interfaces .* address .[0-9.]+\// && block(value(line), part[2]) == block(cidr, part[2])) return 1
      return 0
    }
    function lacks_network(  server, line, o, is_used) {
      server = "service dhcp-server "
      if ((server "disable") in has) return 0
      for (o in wanted) if (index(o, server) == 1) return 0
      for (line in kept) if (index(line, server) == 1) {
        is_used = 1
        if (subnet(line) == "" || (object(line) " disable") in has) continue
        if ((server "listen-address") in at || is_connected(subnet(line))) return 0
      }
      return is_used
    }`;

/**
 * Reads the plan and the running configuration, and prints the desired one. Only lines of the verbs `set` and `drop` are
 * ever deleted. A value that was edited on the router stays until the plan changes it, which is a conflict. The file
 * `notes` gets the conflicts, and the lines that differ from the plan.
 */
export const targetProgram = String.raw`${terms}${claims}${dependencies}${dhcpServer}
    NR == FNR { verb[++words] = $1; said[words] = line = substr($0, length($1) + 2); listed[$1, line] = 1; next }
    { now[++lines] = $0; has[$0] = 1; at[path($0)] = $0; exists[object($0)] = 1; parents($0, filled) }
    END {
      for (i = 1; i <= words; i++) {
        line = said[i]; o = object(line)
        if (verb[i] != "set" && verb[i] != "drop" && !(verb[i] == "need" && o ~ / neighbor /)) continue
        if (is_mark(line) && verb[i] != "drop" && !(o in mark)) mark[o] = line
        if (is_mark(line) && line in has) marked[o] = known[o] = 1
        if (verb[i] == "need") continue
        if (is_vlan(o) && is_multi(line) && line !~ /fe80:/ && line in has) known[o] = 1
        ours[line] = 1; parents(line, above)
        is_new = mode == "apply" && verb[i] == "set" && ((("new", "*") in listed) || (("new", line) in listed))
        if (is_new) fresh[line] = 1; else recorded[o] = 1
        if (mode == "apply" && verb[i] == "set") { planned[line] = 1; parts(line, wanted) }
      }
      for (line in fresh) if (line ~ / subnet-id / && (object(line) in recorded) && (path(line) in at)) ours[at[path(line)]] = 1
      for (i = 1; i <= lines; i++) {
        line = now[i]
        if (line in planned) kept[line] = 1
        else if (!(line in ours) && !((line in above) && (object(line) in recorded))) {
          kept[line] = 1; parts(line, shared); refer(line)
          if (entry(line) != "") leased[subnet(line)] = 1
        }
      }
      delete leased[""]
      if (lacks_network()) for (o in recorded) if (o ~ /^service dhcp-server /) used[o] = 1
      do {
        more = 0
        for (i = 1; i <= lines; i++) if (!(now[i] in kept) && stays(now[i])) {
          kept[now[i]] = more = 1; refer(now[i]); note("stays, because lines that Orrery did not write depend on it: " now[i])
        }
      } while (more)
      for (i = 1; i <= lines; i++) if (now[i] in kept) print now[i]
      if (mode == "remove") exit 0
      for (i = 1; i <= words; i++) {
        line = said[i]; o = object(line); other = (path(line) in at) ? at[path(line)] : ""
        if (verb[i] != "set" && verb[i] != "need" && verb[i] != "prefer" || (o in told)) continue
        if ((o in mark) && is_taken(o)) { refuse(o); continue }
        if ((line in kept) || (line in filled) || verb[i] == "prefer" && other != "") continue
        if ((other in kept) && !is_multi(line)) {
          is_edited = verb[i] == "set" && (!(line in fresh) || (("new", "*") in listed) && !is_mark(line))
          if (is_edited) { note("stays, although the plan has another value: " other); continue }
          note("the router has: " other "\nthe cluster needs: " line)
          note("change the stack file to match the router, or delete that line on the router"); refused = 1
        }
        print line; kept[line] = 1
      }
      exit refused ? ${conflictCode} : 0
    }`;
