"""usage: add.py FOLDER SETTINGS

Reads a number from 0 to 255 from standard input, and prints the sum of all members' numbers modulo 256, without showing
them. SETTINGS is a JSON file with the parameters of `join`. This is the signing guide's toy protocol, whose result a liar
could choose.
"""

import json
import secrets
import sys
from pathlib import Path

from sidecar import Member, SidecarError


def total(messages: dict[str, bytes]) -> int:
    return sum(message[0] for message in messages.values() if message)


def add(folder: str, settings: dict, number: int) -> None:
    with Member(folder) as member:
        group = member.call("join", **settings)
        timeout = settings.get("timeoutMs")
        masks = {name: secrets.token_bytes(1) for name in group["members"] if name != group["self"]}
        _, mine = member.exchange("masks", toEach=masks, timeoutMs=timeout)
        masked = bytes([(number + total(mine) - total(masks)) % 256])
        sums, _ = member.exchange("sums", toAll=masked, timeoutMs=timeout)
        print(total(sums) % 256, flush=True)
        member.call("close")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    try:
        given = sys.stdin.readline().strip()
        if not (given.isascii() and given.isdigit() and int(given) < 256):
            sys.exit("standard input must have a number from 0 to 255")
        add(sys.argv[1], json.loads(Path(sys.argv[2]).read_bytes()), int(given))
    except (OSError, ValueError, TypeError, SidecarError) as error:
        sys.exit(f"No sum: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
