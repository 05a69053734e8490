"""Answers one request per line on the guest's serial port. It opens sockets itself, because emulated programs start slowly."""

import glob
import json
import os
import socket
import subprocess
import tempfile
import threading

# Several packets of the full MTU, in each direction.
SIZE = 6000


def start(work, *args):
    threading.Thread(target=work, args=args, daemon=True).start()


def enter(pid):
    """Moves this thread into the network of a machine."""
    with open(f"/proc/{pid}/ns/net") as namespace:
        os.setns(namespace.fileno())


def run(pid, script):
    # Daemons would keep a pipe open.
    with tempfile.TemporaryFile("w+", dir="/run") as output:
        command = ["nsenter", f"--target={pid}", "--net", "--mount", "--uts", "sh", "-ec", script]
        code = subprocess.call(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        output.seek(0)
        if code:
            raise RuntimeError(f"{script[:300]}\n{output.read()}")
        return output.read()


def listen(pid, name, ports):
    def reply(client, peer):
        with client:
            client.makefile("rb").read(SIZE)
            client.sendall(f"{name} {peer[0].removeprefix('::ffff:')}".ljust(SIZE).encode())

    def serve(server):
        while True:
            start(reply, *server.accept())

    enter(pid)
    for port in ports:
        start(serve, socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True))


def connect(pid, address, port, source=""):
    """Returns the name of the server and the address that it has seen, or how the connection has failed."""
    enter(pid)
    try:
        client = socket.create_connection((address, port), 3, (source, 0))
    except TimeoutError:
        return ["dropped"]
    except OSError as error:
        return [error.strerror]
    with client:
        try:
            client.sendall(bytes(SIZE))
            return client.makefile("rb").read(SIZE).decode().split()
        except OSError:
            return ["interrupted"]


def proxmox(pid, request):
    with socket.socket(socket.AF_UNIX) as server:
        server.connect(f"/proc/{pid}/root/run/proxmox.sock")
        server.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(server.makefile().readline())


def answer(number, action, arguments):
    try:
        reply = {"result": globals()[action](**arguments)}
    except Exception as error:
        reply = {"error": str(error)}
    with lock:
        print(json.dumps([number, reply]), file=replies, flush=True)


lock = threading.Lock()
port = os.open(glob.glob("/dev/vport*")[0], os.O_RDWR)
replies = open(port, "w")
for line in open(port):
    start(answer, *json.loads(line))
