// HTTP/1.1 for callers that share their cores with the servers. They work as load generators such as wrk do: each keeps a
// connection, and writes its requests directly to the socket.
import { connect } from 'node:net';

/** Idle connections are closed after this time, which is shorter than the members wait. */
const IDLE_MS = 60_000;
const HEAD_END = '\r\n\r\n';
const readBuffer = Buffer.alloc(65_536);

/** A connection with one request at a time. Every response must have a Content-Length. */
export class Connection {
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
    const headers = `\r\nContent-Type: application/json\r\nContent-Length: ${json.length}`;
    return this.#request(`POST ${path}`, headers, json);
  }

  get(path) {
    return this.#request(`GET ${path}`, '', '');
  }

  close() {
    this.#socket.destroy();
  }

  #request(line, headers, body) {
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      const head = `${line} HTTP/1.1\r\nHost: ${this.#address}${headers}`;
      if (this.isOpen) this.#socket.write(`${head}${HEAD_END}${body}`);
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
    else
      this.#waiting.reject(new Error(`a request has failed: ${head.split('\r')[0]}: ${body.slice(0, 300)}`));
  }
}
