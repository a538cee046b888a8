"""Opens an account, pays and reads the balance, with the standard library alone: python3 pay.py URL PAYEE AMOUNT

It believes the one member that it asks, and saves the receipt, which `quorumcast verify` checks.
"""
import hashlib, json, os, struct, sys, time, urllib.error, urllib.parse, urllib.request

# Ed25519 as in RFC 8032. Its timing gives the key away: for keys that matter, use the package `cryptography`.
P, L = 2**255 - 19, 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, -1, P)
BASE = (15112221349535400772501151409588531511454012693041857206046113283949847762202, 4 * pow(5, -1, P) % P)


def add(a, b):
    t = D * a[0] * a[1] * b[0] * b[1] % P
    return (a[0] * b[1] + a[1] * b[0]) * pow(1 + t, -1, P) % P, (a[0] * b[0] + a[1] * b[1]) * pow(1 - t, -1, P) % P


def point(scalar):
    x, y = (0, 1)
    for bit in bin(scalar)[2:]:
        x, y = add((x, y), (x, y))
        if bit == "1":
            x, y = add((x, y), BASE)
    return (y | (x & 1) << 255).to_bytes(32, "little")


def number(data):
    return int.from_bytes(hashlib.sha512(data).digest(), "little") % L


EXPANDED = hashlib.sha512(os.urandom(32)).digest()  # Each run is a new user.
SECRET = int.from_bytes(EXPANDED[:32], "little") & (2**254 - 8) | 2**254
PUBLIC = point(SECRET)


def sign(message):
    r = number(EXPANDED[32:] + message)
    return point(r) + ((r + number(point(r) + PUBLIC + message) * SECRET) % L).to_bytes(32, "little")


def ask(path, body=None):
    """Repeating a request is harmless: a signed command takes effect at most once."""
    request = urllib.request.Request(f"{URL}/v1/machines/ledger/{path}", body, {"Content-Type": "application/json"})
    for tries_left in range(5, -1, -1):
        try:
            with urllib.request.urlopen(request, timeout=30) as response:
                return json.loads(response.read(2**20))
        except urllib.error.HTTPError as error:
            if error.code not in (429, 503, 504) or not tries_left:
                sys.exit(f"status {error.code}: {error.read(500)!r}")
            time.sleep(1)
        except OSError as error:
            sys.exit(f"{URL} does not answer{', so the outcome is unknown' if body else ''}: {error}")


def submit(command):
    seal = ask("seal")
    log, version, expires, nonce = seal["log"], seal["version"], seal["now"] + 60_000, os.urandom(16)
    text = json.dumps(command, sort_keys=True, separators=(",", ":"), ensure_ascii=False)
    head = b"quorumcast/command/1\0" + hashlib.sha256(log.encode()).digest() + PUBLIC + nonce
    signature = sign(head + struct.pack(">QH", expires, version) + text.encode())
    signed = dict(log=log, client=PUBLIC.hex(), id=nonce.hex(), expires=expires, version=version, command=command)
    outcome = ask("commands", json.dumps({**signed, "signature": signature.hex()}).encode())
    if "refused" in outcome:
        sys.exit(f"refused: {outcome['refused']!r}")
    return outcome


if len(sys.argv) != 4 or not sys.argv[3].isdecimal():
    sys.exit("usage: python3 pay.py URL PAYEE AMOUNT")
URL, PAYEE, AMOUNT = sys.argv[1].rstrip("/"), sys.argv[2], int(sys.argv[3])
NAME = f"python-{PUBLIC.hex()[:6]}"
submit({"type": "open", "name": NAME})
paid = submit({"type": "pay", "to": PAYEE, "amount": AMOUNT})
with open(f"{NAME}.receipt.json", "w") as file:
    json.dump(paid, file)
# With `index` the member waits until it can prove a state that includes the payment.
read = ask("proof?" + urllib.parse.urlencode({"key": json.dumps(["balance", NAME]), "index": paid["index"]}))
print(f"{NAME} has paid {AMOUNT} to {PAYEE}, and has {read['value']!r} left. The receipt is in {NAME}.receipt.json")
