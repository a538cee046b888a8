"""A client of the sidecar. It needs only the standard library."""

import base64
import json
import subprocess
from pathlib import Path

MAIN = Path(__file__).resolve().parent.parent / "main.mjs"


class SidecarError(Exception):
    """A call has failed. `data` has its `code`, and for a round also `missing` and `closed`."""

    def __init__(self, error: dict):
        super().__init__(error["message"])
        self.data = error["data"]


class Member:
    """One run of a protocol. Use it in a `with` statement, which ends the sidecar."""

    def __init__(self, folder: str, main: Path = MAIN):
        command = ["node", str(main), "rpc", f"--dir={folder}"]
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def __enter__(self) -> "Member":
        return self

    def __exit__(self, *_) -> None:
        self._process.communicate()

    def call(self, method: str, **params) -> dict:
        """Sends bytes as base64, and returns the result as it comes."""
        request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
        line = json.dumps(request, default=lambda data: base64.b64encode(data).decode())
        try:
            self._process.stdin.write(f"{line}\n".encode())
            self._process.stdin.flush()
            response = json.loads(self._process.stdout.readline())
        except (BrokenPipeError, json.JSONDecodeError):
            raise SidecarError({"message": "the sidecar has ended", "data": {"code": "ERR_CLOSED"}}) from None
        if "error" in response:
            raise SidecarError(response["error"])
        return response["result"]

    def exchange(self, topic: str, **params) -> tuple[dict[str, bytes], dict[str, bytes]]:
        """Runs one round, and returns `all` and `mine`. A liar's messages can have any bytes."""
        result = self.call("exchange", topic=topic, **params)
        return _decoded(result["all"]), _decoded(result["mine"])


def _decoded(messages: dict[str, str]) -> dict[str, bytes]:
    return {name: base64.b64decode(text) for name, text in messages.items()}
