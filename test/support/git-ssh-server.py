"""Serves the repositories in the working directory by SSH, and prints its port.

OpenSSH's own server needs a system account if root starts it.
Arguments: the host key, and the public key of the user.
"""

import asyncio
import shlex
import sys
from asyncio.subprocess import PIPE

import asyncssh


async def copy(source, target):
    while data := await source.read(65536):
        target.write(data)
    target.write_eof()


async def serve(session):
    service, path = shlex.split(session.command)
    assert service in ("git-upload-pack", "git-receive-pack")
    git = await asyncio.create_subprocess_exec("git", service[4:], path.lstrip("/"), stdin=PIPE, stdout=PIPE)
    request = asyncio.create_task(copy(session.stdin, git.stdin))
    await copy(git.stdout, session.stdout)
    session.exit(await git.wait())
    request.cancel()


async def main(host_key, user_key):
    server = await asyncssh.listen(
        "127.0.0.1", 0, server_host_keys=[host_key], authorized_client_keys=user_key,
        process_factory=serve, encoding=None, gss_host=None,
    )
    print(server.get_port(), flush=True)
    # Ends with the test, even if that is killed.
    await asyncio.to_thread(sys.stdin.read)


asyncio.run(main(*sys.argv[1:]))
