import { expect, test } from 'vitest';
import { initCluster } from '../../../../src/clusters/host/membership/definition/init.ts';
import { makeCard } from '../../../../src/clusters/host/membership/identity/card.ts';
import { generateIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { listenAddress } from '../../../../src/clusters/host/ports/links.ts';

test.each([
  ['127.0.0.1:7400', '127.0.0.1'],
  ['127.0.0.2:7400', '127.0.0.2'],
  ['[::1]:7400', '::1'],
  ['192.0.2.1:7400', '::'],
  ['127.example.org:7400', '::'],
])('without a setting, a member with the address %s listens on %s', (address, host) => {
  const cluster = initCluster([makeCard(generateIdentity('acme'), [address])], { name: 'alone' });
  expect(listenAddress(undefined, cluster, cluster.committee.member(0))).toEqual({ host, port: 7400 });
});
