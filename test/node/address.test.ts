import { describe, expect, test } from 'vitest';
import { addressProblem, parseAddress, reachOf } from '../../src/clusters/host/platform/address.ts';

describe('the explanation of an invalid address', () => {
  test.each([
    ['acme.example', 'has no port'],
    ['acme.example:', 'has no port after the colon'],
    ['acme.example:74oo', 'has the port "74oo", which is not a number'],
    ['acme.example:74000', 'has the port 74000: the highest is 65535'],
    ['7400', 'is a port without a host'],
    [':7400', 'has no host before the port'],
    ['::1:7400', 'has an IPv6 address without brackets: [ADDRESS]:PORT'],
    ['[::g]:7400', 'has an invalid IPv6 address in brackets: "::g"'],
    ['http://acme.example:7400/', 'is a URL: write only HOST:PORT'],
    ['acme.example :7400', 'has a space in it'],
    ['acme,example:7400', 'has a host with "," in it, which is not allowed in a host name'],
    [
      '-acme.example:7400',
      'has the host "-acme.example", which is not a valid host name: its parts must begin and end with a letter or digit',
    ],
    ['', 'is empty'],
  ])('%j %s', (text, problem) => {
    expect(parseAddress(text)).toBeUndefined();
    expect(addressProblem(text)).toBe(problem);
  });

  test('is empty for a valid address; port 0 is valid only for listening', () => {
    for (const text of ['acme.example:7400', '[::1]:7400', '10.0.0.1:0'])
      expect(addressProblem(text)).toBeUndefined();
    expect(addressProblem('10.0.0.1:0', true)).toMatch(/^has port 0/);
  });
});

test('which clients can reach a member under a host', () => {
  expect(['0.0.0.0', '::', '::0'].map(reachOf)).toEqual(['nobody', 'nobody', 'nobody']);
  expect(['localhost', '127.0.0.1', '127.9.0.1', '::1'].map(reachOf)).toEqual(Array(4).fill('this machine'));
  expect(['10.0.0.1', 'acme.example', '2001:db8::1', '127.0.0.1.example'].map(reachOf)).toEqual(
    Array(4).fill(undefined),
  );
});
