// Callers in a process of their own, which submit transfers over HTTP/1.1. They share their cores with the members, so they work
// as load generators such as wrk do: each keeps a connection, and writes its requests directly to the socket.
import { connect } from 'node:net';
import { serve } from '../cluster/calls.mjs';
import { anyTransfer, keepCalling } from './calling.mjs';

/** Idle connections are closed after this time, which is shorter than the members wait. */
const IDLE_MS = 60_000;
const HEAD_END = '\r\n\r\n';
const readBuffer = Buffer.alloc(65_536);

/** A connection with one request at a time. Every response must have a Content-Length. */
class Connection {
  #address;
  #socket;
  #received = '';
  #waiting;

  constructor(address) {
    const { hostname: host, port } = new URL(`http://${address}`);
    const callback = (bytes) => this.#receive(readBuffer.toString('latin1', 0, bytes));
    this.#address = address;
    this.#socket = connect({ host, port, noDelay: true, onread: { buffer: readBuffer, callback } })
      .setTimeout(IDLE_MS, () => this.#socket.destroy())
      .on('error', (error) => this.#waiting.reject(error))
      .on('close', () => this.#waiting.reject(new Error(`the connection to ${address} has closed`)));
  }

  get isOpen() {
    return !this.#socket.destroyed;
  }

  /** Resolves to the body of the response if its status is 200. `json` is ASCII. */
  post(path, json) {
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      const headers = `Host: ${this.#address}\r\nContent-Type: application/json\r\nContent-Length: ${json.length}`;
      if (this.isOpen) this.#socket.write(`POST ${path} HTTP/1.1\r\n${headers}${HEAD_END}${json}`);
      else reject(new Error(`the connection to ${this.#address} is closed`));
    });
  }

  #receive(text) {
    this.#received += text;
    const headEnd = this.#received.indexOf(HEAD_END);
    if (headEnd === -1) return;
    const head = this.#received.slice(0, headEnd);
    const body = this.#received.slice(headEnd + HEAD_END.length);
    const length = Number(/^content-length: (\d+)/im.exec(head)?.[1]);
    if (body.length < length) return;
    this.#received = '';
    if (head.startsWith('HTTP/1.1 200 ') && body.length === length) this.#waiting.resolve(body);
    else this.#waiting.reject(new Error(`a request has failed: ${head}\n${body.slice(0, 300)}`));
  }
}

/** By caller and address. They last from one run to the next, as those of etcd's client do. */
const kept = new Map();

/**
 * Resolves to a connection that the member has accepted. Node accepts one in each turn of its event loop, so under load the last
 * caller would join seconds late.
 */
async function connectionOf(caller, address) {
  const name = `${caller} ${address}`;
  if (!kept.get(name)?.isOpen) {
    kept.set(name, new Connection(address));
    await post(kept.get(name), 'commands', { from: 0, to: 0 });
  }
  return kept.get(name);
}

async function post(connection, path, body) {
  const text = await connection.post(`/v1/machines/bank/${path}`, JSON.stringify(body));
  if (JSON.parse(text).outcomes?.some(({ problem }) => problem !== undefined))
    throw new Error(`a transfer has failed: ${text.slice(0, 300)}`);
}

serve({
  /** Each request has `together` transfers, and `callers` transfers are under way. */
  async load({ addresses, accounts, callers, together, ms }) {
    const length = Math.floor(callers / together);
    const connections = await Promise.all(
      Array.from({ length }, (_, i) => connectionOf(i, addresses[i % addresses.length])),
    );
    const untilMs = performance.now() + ms;
    const list = () => Array.from({ length: together }, () => ({ command: anyTransfer(accounts) }));
    const took = await keepCalling(
      length,
      (nowMs) => nowMs < untilMs,
      (i) =>
        together === 1
          ? post(connections[i], 'commands', anyTransfer(accounts))
          : post(connections[i], 'commands/list', { commands: list() }),
    );
    return took.flatMap((one) => new Array(together).fill(one));
  },
});
