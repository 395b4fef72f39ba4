import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { UserError } from '../../lib/user-error.ts';
import { isLoopback, readCredentials, type SecurityFlags } from './security.ts';
import { certificateFile } from './testing/identities.ts';

let directory = '';
beforeAll(() => {
  directory = fs.mkdtempSync(path.join(os.tmpdir(), 'gong-security-'));
});
afterAll(() => fs.rmSync(directory, { recursive: true }));

function tokenFile(text: string): string {
  const file = path.join(directory, 'token');
  fs.writeFileSync(file, text);
  return file;
}

function refusalOf(flags: Partial<SecurityFlags>): string {
  try {
    readCredentials({ host: '127.0.0.1', insecure: false, ...flags });
  } catch (error) {
    if (error instanceof UserError) return `${error.message}; ${error.why}`;
    throw error;
  }
  return 'accepted';
}

test.each([
  ['127.0.0.1', true],
  ['127.8.9.1', true],
  ['::1', true],
  ['0:0:0:0:0:0:0:1', true],
  ['::ffff:127.0.0.1', true],
  ['localhost', true],
  ['0.0.0.0', false],
  ['::', false],
  ['10.0.0.1', false],
  ['128.0.0.1', false],
  ['::2', false],
  ['fe80::1', false],
  ['::ffff:10.0.0.1', false],
  ['localhost.example.com', false],
])('isLoopback(%s) is %s', (host, is) => {
  expect(isLoopback(host)).toBe(is);
});

test('a node on a non-loopback address requires a token, TLS or --insecure', () => {
  expect(refusalOf({ host: '0.0.0.0' })).toMatch(/0\.0\.0\.0 .*--token-file/);
  expect(refusalOf({ host: '0.0.0.0', insecure: true })).toBe('accepted');
  const file = tokenFile('0123456789abcdef\n');
  expect(refusalOf({ host: '0.0.0.0', tokenFile: file })).toBe('accepted');
  const tls = {
    tlsCert: certificateFile('n1.pem'),
    tlsKey: certificateFile('n1.key'),
    tlsCa: certificateFile('ca.pem'),
  };
  expect(refusalOf({ host: '0.0.0.0', ...tls })).toBe('accepted');
});

test.each([
  [' ', /printable ASCII/],
  ['two words of a token', /printable ASCII/],
  ['ümläute-sind-kein-ascii', /printable ASCII/],
  ['0123456789abcde', /at least 16/],
])('a token file containing %o is rejected without revealing its contents', (text, why) => {
  const refusal = refusalOf({ tokenFile: tokenFile(text) });
  expect(refusal).toMatch(why);
  expect(refusal.split(' ')).not.toContain(text);
});

test('a mismatched or unreadable TLS key is rejected', () => {
  const files = { tlsCert: certificateFile('n1.pem'), tlsCa: certificateFile('ca.pem') };
  expect(refusalOf({ ...files, tlsKey: certificateFile('n2.key') })).toMatch(/n2\.key.*mismatch/);
  expect(refusalOf({ ...files, tlsKey: certificateFile('absent.key') })).toMatch(
    /absent\.key.*ENOENT/,
  );
});
