import { once } from 'node:events';
import { createServer } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { generateIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { tlsOptions } from '../../../../src/clusters/host/transport/tls.ts';
import { ALPN_VISIT, answerVisit } from '../../../../src/clusters/host/transport/visit.ts';
import { tlsVisits } from '../../../../src/clusters/member/create-node/tls-visits.ts';

test("the answer to a visit is marked unless the responder proves the member's key", async () => {
  const [responder, other, visitor] = ['ann', 'ann', 'bob'].map((name) => generateIdentity(name));
  const options = { ...tlsOptions(responder), ALPNProtocols: [ALPN_VISIT], requestCert: true };
  const server = createServer(options, (socket) => answerVisit(socket, (question) => question));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const addresses = [`127.0.0.1:${server.address().port}`];
  const question = Buffer.from('hello');
  const ask = ({ name, publicKey }) =>
    tlsVisits({}).ask({ name, publicKey, addresses }, visitor, question, new AbortController().signal);
  expect(await ask(responder)).toEqual(question);
  expect(await ask(other)).toEqual({ unproven: question });
});
