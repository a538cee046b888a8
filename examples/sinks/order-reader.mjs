// Reads the order from a member, for nats-sink.mjs and kafka-sink.mjs. QUORUMCAST_TOKEN is the content of the member's http.tokenFile; `dev` needs none.
const token = process.env['QUORUMCAST_TOKEN'];

/**
 * Yields lists of the messages after an index, for ever. Store the `place` of each with it, and give the last one at the next start:
 * it tells whether this member has the order that was copied so far.
 * @param {string | undefined} member @param {number} index @param {string} [place]
 */
export async function* orderAfter(member, index, place) {
  // A place is the cluster, and the last index with a known fingerprint. Only the end of a page has one.
  let [origin, after, fingerprint] = place ? JSON.parse(place) : [null, index, null];
  for (;;) {
    const query = new URLSearchParams({ after, wait: '25s', ...(fingerprint && { fingerprint }) });
    const headers = token ? { authorization: `Bearer ${token}` } : {};
    const response = await fetch(`${member}/v1/feeds/order?${query}`, {
      headers,
      signal: AbortSignal.timeout(60_000),
    });
    const body = Buffer.from(await response.arrayBuffer());
    if (!response.ok) throw new Error(`the member answers: ${body}`);
    let at = body.indexOf('\n') + 1;
    const page = JSON.parse(body.toString('utf8', 0, at));
    if (page.cluster.origin === undefined) throw new Error('this cluster has no ordered record');
    origin ??= page.cluster.origin;
    if (origin !== page.cluster.origin || page.matches === false)
      throw new Error('the copy is of another order');
    if (page.first > after + 1 && page.runs.length === 0)
      throw new Error(`a gap: the member has only the messages from ${page.first} on`);
    if (page.length < Math.max(index, after)) throw new Error('the member is behind the copy');
    const [before, end] = [
      JSON.stringify([origin, after, fingerprint]),
      JSON.stringify([origin, page.index, page.fingerprint]),
    ];
    const messages = [];
    for (const { sender, seq, lengths } of page.runs)
      for (const [i, length] of lengths.entries()) {
        const payload = body.subarray(at, at + length);
        at += length;
        after += 1;
        if (after > index)
          messages.push({
            index: after,
            sender,
            seq: seq + i,
            payload,
            place: after === page.index ? end : before,
          });
      }
    if (page.runs.length > 0) fingerprint = page.fingerprint;
    if (messages.length > 0) yield messages;
  }
}
