// @ts-nocheck: `npm run api` generates this file from the sources named below, which have the types.

// src/base/codec/lanes.ts
var ascii = (text) => Array.from(text, (letter) => letter.charCodeAt(0));
var MARKER = 3;
var PIECE = 4;
var ROOM_FULL = 5;
var MARKER_BYTES = 13;
var MARKER_TIME_AT = 5;
var MARKER_USE_AT = 9;
var PIECE_HEADER_BYTES = 3;
var FIRST_PIECE = 1;
var LAST_PIECE = 2;
var PIECED_BYTES_MAX = 65570;
var PIECE_BYTES_MIN = 2730;
var SITE_BYTES = 16;
var CARD_HEADER = ascii("\0quorumcast/lanes/1\0");
var KEY_BYTES = 32;
var SIGNATURE_BYTES = 64;
var PREFIX_BYTES = 16;
var ROSTER_MAX = 64;
function rosterOf(keys) {
  return Uint8Array.from(keys.flatMap((key) => [...key.subarray(0, PREFIX_BYTES)]));
}
function laneStatement(path, site, roster) {
  const room = path.slice(path.lastIndexOf("/") + 1);
  return Uint8Array.of(...ascii(`quorumcast/relay-lane/1\0${room}\0`), ...site, ...roster);
}
function encodeCard({ roster, proof }) {
  const signed = proof ? [...proof.publicKey, ...proof.site, ...proof.signature] : [];
  return Uint8Array.of(...CARD_HEADER, roster.length / PREFIX_BYTES, ...roster, ...signed);
}
function decodeCard(probe) {
  const count = probe[CARD_HEADER.length];
  if (count === void 0 || count > ROSTER_MAX || CARD_HEADER.some((byte, at) => probe[at] !== byte))
    return void 0;
  const keyAt = CARD_HEADER.length + 1 + count * PREFIX_BYTES;
  const [siteAt, signatureAt] = [keyAt + KEY_BYTES, keyAt + KEY_BYTES + SITE_BYTES];
  const roster = probe.subarray(CARD_HEADER.length + 1, keyAt);
  if (probe.length === keyAt) return { roster };
  if (probe.length !== signatureAt + SIGNATURE_BYTES) return void 0;
  const [publicKey, site] = [probe.subarray(keyAt, siteAt), probe.subarray(siteAt, signatureAt)];
  return { roster, proof: { publicKey, site, signature: probe.subarray(signatureAt) } };
}
function placeIn(roster, key) {
  const prefix = key.subarray(0, PREFIX_BYTES);
  for (let at = 0; at < roster.length; at += PREFIX_BYTES)
    if (prefix.every((byte, offset) => roster[at + offset] === byte)) return at / PREFIX_BYTES;
  return void 0;
}

// src/host/access/network-of.ts
function networkOf(address) {
  const url = `http://[${address.replace(/%.*/, "")}]`;
  if (!address.includes(":") || !URL.canParse(url)) return address.split(".").join(".");
  const [head = [], tail = []] = new URL(url).hostname.slice(1, -1).split("::").map((part) => part === "" ? [] : part.split(":"));
  const groups = [...head, ...Array(8 - head.length - tail.length).fill("0"), ...tail];
  if (groups.slice(0, 6).join(":") !== "0:0:0:0:0:ffff") return `${groups.slice(0, 4).join(":")}::/64`;
  const [high = 0, low = 0] = groups.slice(6).map((group) => Number.parseInt(group, 16));
  return [high >> 8, high & 255, low >> 8, low & 255].join(".");
}

// src/relay/lanes/backlog.ts
var Backlog = class {
  /** What the outboxes hold, and whatever else the relay adds. */
  bytes = 0;
  #limits;
  constructor(limits) {
    this.#limits = limits;
  }
  get isFull() {
    return this.bytes > this.#limits.allBacklogBytes;
  }
  /** Adds an envelope to the outbox of one among `readers`. Returns the limit by which a packet was dropped, if any was. */
  add(outbox, source, envelope, readers) {
    const { allBacklogBytes, backlogBytes } = this.#limits;
    const { isFull } = this;
    const before = outbox.bytes;
    const bytesMax = isFull ? Math.min(backlogBytes, allBacklogBytes / readers) : backlogBytes;
    const isKept = outbox.add(source, envelope, bytesMax);
    this.bytes += outbox.bytes - before;
    if (isKept) return void 0;
    return isFull ? "allBacklogBytes" : "backlogBytes";
  }
  /** As `Outbox.onProbe`. */
  onProbe(outbox, packet) {
    const before = outbox.bytes;
    const isMarker = outbox.onProbe(packet);
    this.bytes += outbox.bytes - before;
    return isMarker;
  }
  /** Call it once, when the reader has gone. */
  forget(outbox) {
    this.bytes -= outbox.bytes;
  }
};

// src/relay/lanes/line-window.ts
var PARTS = 3;
var PART_MS = 30;
var WINDOW_BYTES = {
  first: 65536,
  burst: 16384,
  min: PARTS * PIECE_BYTES_MIN,
  max: 4 * 2 ** 20
};
var NARROW_BYTES_PER_MS = 16;
var TARGET_MS = 60;
var REMEASURE = { roundTrips: 8, ms: 5e3 };
var RISE_MS_MAX = 400;
var LINE_OVERHEAD_BYTES = 80;
var LONE = 1;
var LineWindow = class {
  #send;
  #nowMs;
  /** 0 while the line drains, so that a lone marker can measure it again. */
  #bytes = WINDOW_BYTES.first;
  /** Counts of bytes: all that has left, and that before the last marker, the last urgent one and the last returned one. */
  #sent = 0;
  #marked = 0;
  #urged = 0;
  #arrived = 0;
  /** The time in the last returned marker. */
  #arrivedStampMs = 0;
  /** The round trip without a queue: on the present route, and the least ever. */
  #baseMs = Number.POSITIVE_INFINITY;
  #leastMs = Number.POSITIVE_INFINITY;
  /** Since when every marker has shown a queue above the target. */
  #longSinceMs;
  /** When a narrow line would have carried all that was offered. Undefined after the first burst. */
  #narrowUntilMs = 0;
  /** What strangers have offered until then. However slowly it came, the line may be busy with another connection. */
  #strangersBytes = 0;
  constructor(send, nowMs) {
    this.#send = send;
    this.#nowMs = nowMs;
    this.#mark(LONE);
  }
  get hasRoom() {
    return this.#sent - this.#arrived < this.#bytes;
  }
  /** How much one sender may put into the line at a time. */
  get pieceBytes() {
    const isMeasured = this.#isUsed && Number.isFinite(this.#baseMs);
    const parts = isMeasured ? Math.max(PARTS, this.#baseMs / PART_MS) : PARTS;
    return Math.max(PIECE_BYTES_MIN, Math.floor(this.#bytes / parts));
  }
  /** A window that is hardly used says nothing of the line. */
  get #isUsed() {
    return 2 * (this.#sent - this.#arrived) >= this.#bytes;
  }
  /** Call it for each envelope that arrives. The first window would let a burst hold a narrow line for seconds. */
  offer(bytes, isStranger) {
    if (this.#narrowUntilMs === void 0) return;
    const nowMs = this.#nowMs();
    this.#narrowUntilMs = Math.max(this.#narrowUntilMs, nowMs) + (bytes + LINE_OVERHEAD_BYTES) / NARROW_BYTES_PER_MS;
    if (isStranger) this.#strangersBytes += bytes + LINE_OVERHEAD_BYTES;
    const waitingBytes = (this.#narrowUntilMs - nowMs) * NARROW_BYTES_PER_MS;
    if (Math.max(waitingBytes, this.#strangersBytes) <= WINDOW_BYTES.burst) return;
    this.#narrowUntilMs = void 0;
    if (this.#bytes <= WINDOW_BYTES.burst) return;
    this.#bytes = WINDOW_BYTES.burst;
    if (this.#arrived < this.#sent) this.#mark(LONE);
  }
  write(message) {
    this.#send(message);
    this.#sent += message.length + LINE_OVERHEAD_BYTES;
    if (this.#sent - this.#marked >= this.pieceBytes) this.#mark();
  }
  /** Takes a returned marker. A reader that alters it changes only its own window. */
  onMarker(marker) {
    const view = new DataView(marker.buffer, marker.byteOffset, MARKER_BYTES);
    const bytes = view.getUint32(1) - this.#arrived >>> 0;
    if (bytes > this.#sent - this.#arrived) return;
    const stampMs = view.getUint32(MARKER_TIME_AT);
    const roundTripMs = Math.floor(this.#nowMs()) - stampMs >>> 0;
    const usedBytes = view.getUint32(MARKER_USE_AT);
    const isSteady = stampMs - this.#arrivedStampMs >>> 0 <= roundTripMs + PART_MS;
    this.#arrived += bytes;
    this.#arrivedStampMs = stampMs;
    this.#baseMs = Math.min(this.#baseMs, roundTripMs);
    this.#leastMs = Math.min(this.#leastMs, roundTripMs);
    if (roundTripMs - this.#baseMs <= TARGET_MS) this.#longSinceMs = void 0;
    else if (usedBytes > 0) this.#longSinceMs ??= this.#nowMs();
    if (this.#bytes > 0 && usedBytes > LONE) this.#adapt(isSteady ? bytes : 0, usedBytes, roundTripMs);
    else if (this.#bytes === 0 && usedBytes === LONE) {
      this.#baseMs = Math.min(roundTripMs, this.#leastMs + RISE_MS_MAX);
      this.#bytes = WINDOW_BYTES.min;
      this.#longSinceMs = void 0;
    }
    if (this.#arrived >= this.#urged) this.markIfFull();
  }
  /** Call it for each ordinary probe too, since either side may have had to drop the last marker. */
  markIfFull() {
    if (!this.hasRoom) this.#mark();
  }
  #adapt(gainBytes, usedBytes, roundTripMs) {
    const queueMs = roundTripMs - this.#baseMs;
    const bytes = queueMs > TARGET_MS ? Math.min(this.#bytes, usedBytes * (this.#baseMs + TARGET_MS) / roundTripMs) : this.#bytes + gainBytes / (queueMs < TARGET_MS / 2 ? 1 : 16);
    this.#bytes = Math.floor(Math.max(WINDOW_BYTES.min, Math.min(WINDOW_BYTES.max, bytes)));
    const patienceMs = Math.min(REMEASURE.ms, REMEASURE.roundTrips * roundTripMs);
    if (this.#longSinceMs === void 0 || this.#nowMs() - this.#longSinceMs <= patienceMs) return;
    this.#bytes = 0;
    if (this.#urged < this.#sent) this.#mark();
  }
  #mark(usedBytes = this.#isUsed ? Math.max(LONE, this.#sent - this.#arrived) : 0) {
    const marker = new Uint8Array(MARKER_BYTES);
    const view = new DataView(marker.buffer);
    marker[0] = MARKER;
    view.setUint32(1, this.#sent);
    view.setUint32(MARKER_TIME_AT, Math.floor(this.#nowMs()));
    view.setUint32(MARKER_USE_AT, usedBytes);
    this.#marked = this.#sent;
    if (usedBytes > 0) this.#urged = this.#sent;
    this.#send(marker);
  }
};

// src/relay/lanes/outbox.ts
var MEMORY_OVERHEAD_BYTES = 256;
var LANES_MAX = 256;
var STRANGERS = -1;
var Outbox = class {
  /** What waits, with its overhead. */
  bytes = 0;
  #window;
  #lanes = /* @__PURE__ */ new Map();
  #shares = /* @__PURE__ */ new Map();
  #freeSlots = [];
  #clock = 0;
  /** Sends the first marker. */
  constructor(send, nowMs) {
    this.#window = new LineWindow(send, nowMs);
  }
  /** Sends or queues an envelope. Returns false if any packet was dropped, so that at most `bytesMax` wait. */
  add(source, envelope, bytesMax) {
    this.#window.offer(envelope.length, source.share === STRANGERS);
    if (this.#lanes.size === 0 && this.#window.hasRoom && envelope.length <= this.#window.pieceBytes) {
      this.#window.write(envelope);
      return true;
    }
    const known = this.#lanes.get(source.lane);
    const isCrowded = known === void 0 && this.#lanes.size === LANES_MAX;
    if (isCrowded) this.#remove(this.#longestBy("lanes"));
    const lane = known ?? this.#open(source);
    lane.packets.push(envelope);
    this.#count(lane, envelope.length + MEMORY_OVERHEAD_BYTES);
    if (known === void 0) this.#schedule(lane);
    this.#pump();
    const isOver = this.bytes > bytesMax;
    while (this.bytes > bytesMax) {
      const longest = this.#longestBy("bytes");
      this.#forget(longest, longest.packets.pop());
    }
    if (lane.packets.at(-1) === envelope) lane.packets.splice(-1, 1, new Uint8Array(envelope));
    return !isOver && !isCrowded;
  }
  /** Call it with the packet of each probe. Returns whether that is a returned marker, which gets no response. */
  onProbe(packet) {
    const isMarker = packet[0] === MARKER && packet.length === MARKER_BYTES;
    if (isMarker) this.#window.onMarker(packet);
    else this.#window.markIfFull();
    this.#pump();
    return isMarker;
  }
  #pump() {
    while (this.#lanes.size > 0 && this.#window.hasRoom) {
      const lane = this.#first((one, other) => one.due < other.due);
      const packet = lane.packets[0];
      this.#clock = lane.due;
      lane.end = Math.min(lane.end, this.#endOfPiece(lane));
      this.#window.write(lane.end - lane.at === packet.length ? packet : pieceOf(lane, packet));
      lane.at = lane.end % packet.length;
      if (lane.at === 0) this.#forget(lane, lane.packets.shift());
      if (lane.packets.length > 0) this.#schedule(lane);
    }
  }
  #schedule(lane) {
    lane.end = this.#endOfPiece(lane);
    lane.due = this.#clock + lane.share.lanes * (lane.end - lane.at + LINE_OVERHEAD_BYTES);
  }
  #endOfPiece({ packets, at }) {
    const { length } = packets[0];
    return length > PIECED_BYTES_MAX ? length : Math.min(length, at + this.#window.pieceBytes);
  }
  #open(source) {
    const share = this.#shares.get(source.share) ?? { lanes: 0, bytes: 0 };
    const slot = this.#freeSlots.pop() ?? this.#lanes.size;
    const lane = { id: source.lane, share, slot, packets: [], bytes: 0, at: 0, end: 0, due: 0 };
    share.lanes += 1;
    this.#shares.set(source.share, share);
    this.#lanes.set(lane.id, lane);
    return lane;
  }
  /** Accounts for a packet that has been taken from its lane. */
  #forget(lane, { length }) {
    this.#count(lane, -length - MEMORY_OVERHEAD_BYTES);
    if (lane.packets.length === 0) this.#remove(lane);
  }
  #remove(lane) {
    this.#count(lane, -lane.bytes);
    lane.share.lanes -= 1;
    this.#freeSlots.push(lane.slot);
    this.#lanes.delete(lane.id);
  }
  #count(lane, bytes) {
    lane.bytes += bytes;
    lane.share.bytes += bytes;
    this.bytes += bytes;
  }
  /** The longest lane of the share that has the most of something. */
  #longestBy(measure) {
    return this.#first(
      (one, other) => (one.share[measure] - other.share[measure] || one.bytes - other.bytes) > 0
    );
  }
  /** There must be a lane. */
  #first(precedes) {
    let first;
    for (const lane of this.#lanes.values()) if (first === void 0 || precedes(lane, first)) first = lane;
    return first;
  }
};
function pieceOf({ slot, at, end }, packet) {
  const piece = new Uint8Array(PIECE_HEADER_BYTES + end - at);
  piece.set([PIECE, slot, (at === 0 ? FIRST_PIECE : 0) + (end === packet.length ? LAST_PIECE : 0)]);
  piece.set(packet.subarray(at, end), PIECE_HEADER_BYTES);
  return piece;
}

// src/relay/lanes/standing.ts
var EXTRAS_PER_KEY = 8;
var EXTRAS_PER_SEAT = 4;
var EARLY = { bytes: 8192, ms: 1e4 };
function takeCard(self, card, path) {
  const { roster, proof } = card;
  if (self.roster !== void 0 || roster.length === 0) return void 0;
  self.roster = String.fromCharCode(...roster);
  const share = proof && placeIn(roster, proof.publicKey);
  if (proof === void 0 || share === void 0) return void 0;
  const { publicKey, site, signature } = proof;
  const source = { share, lane: String.fromCharCode(share, ...site) };
  return { publicKey, statement: laneStatement(path, site, roster), signature, source };
}
function noteHeard(self, isName, nowMs) {
  self.early = isName ? { bytes: 0, untilMs: nowMs() + EARLY.ms } : void 0;
}
function fitsBeforeCard(self, bytes, nowMs) {
  const { early } = self;
  if (early === void 0 || nowMs() > early.untilMs) return true;
  const fits = early.bytes + bytes <= EARLY.bytes;
  if (fits) early.bytes += bytes + LINE_OVERHEAD_BYTES;
  return fits;
}
function isAdmitted(self) {
  return !self.isExtra || self.source !== void 0;
}
function meet(one, other) {
  if (!one.isExtra && !other.isExtra) return true;
  return one.roster === other.roster && isAdmitted(one) && isAdmitted(other);
}
function byName(all, nameOf) {
  const named = /* @__PURE__ */ new Map();
  for (const one of all) {
    const alike = named.get(nameOf(one)) ?? [];
    alike.push(one);
    named.set(nameOf(one), alike);
  }
  return named;
}
function strangerSource() {
  return { share: STRANGERS, lane: {} };
}
function provenSource(sender, reader) {
  return sender.roster === reader.roster ? sender.source : void 0;
}
function displacedBy(self, all, extrasMax) {
  if (!self.isExtra) return void 0;
  const alike = all.filter((one) => one.isExtra && isAdmitted(one) === isAdmitted(self));
  const isOver = alike.length > extrasMax;
  if (!isAdmitted(self)) return isOver ? ofBusiestAddress(alike)[0] : void 0;
  const ofKey = alike.filter((one) => one !== self && provenSource(one, self)?.share === self.source?.share);
  const twin = ofKey.find((one) => one.source?.lane === self.source?.lane);
  const replaced = twin ?? (ofKey.length < EXTRAS_PER_KEY ? void 0 : ofKey[0]);
  return replaced ?? (isOver ? ofBusiestAddress(unvouched(alike, all)).at(-1) ?? self : void 0);
}
function unvouched(extras, all) {
  const rosters = /* @__PURE__ */ new Map();
  for (const { isExtra, roster, source } of all) {
    if (isExtra || source === void 0) continue;
    const sharesMax = (rosters.get(roster)?.sharesMax ?? 0) + EXTRAS_PER_SEAT;
    rosters.set(roster, { sharesMax, shares: /* @__PURE__ */ new Set() });
  }
  return extras.filter(({ roster, source }) => {
    const seated = rosters.get(roster);
    if (seated === void 0 || seated.shares.size === seated.sharesMax || seated.shares.has(source?.share))
      return true;
    seated.shares.add(source?.share);
    return false;
  });
}
function ofBusiestAddress(peers) {
  const counts = /* @__PURE__ */ new Map();
  let most = 0;
  for (const { address } of peers) {
    const count = (counts.get(address) ?? 0) + 1;
    counts.set(address, count);
    most = Math.max(most, count);
  }
  return peers.filter(({ address }) => counts.get(address) === most);
}
function freeSeats(all, seats) {
  return seats - all.filter(({ isExtra }) => !isExtra).length;
}
function seatExtras(all, seats) {
  const waiting = all.filter((one) => one.isExtra && isAdmitted(one));
  const seated = waiting.slice(0, Math.max(0, freeSeats(all, seats)));
  for (const one of seated) one.isExtra = false;
  return seated;
}
export {
  Backlog,
  FIRST_PIECE,
  LAST_PIECE,
  MARKER,
  MARKER_BYTES,
  MARKER_TIME_AT,
  MARKER_USE_AT,
  Outbox,
  PIECE,
  PIECED_BYTES_MAX,
  PIECE_BYTES_MIN,
  PIECE_HEADER_BYTES,
  ROOM_FULL,
  SITE_BYTES,
  STRANGERS,
  byName,
  decodeCard,
  displacedBy,
  encodeCard,
  fitsBeforeCard,
  freeSeats,
  isAdmitted,
  laneStatement,
  meet,
  networkOf,
  noteHeard,
  placeIn,
  provenSource,
  rosterOf,
  seatExtras,
  strangerSource,
  takeCard
};
