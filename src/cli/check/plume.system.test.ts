import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { HISTORY_CORPUS_DIR } from '../../dev/testing/needs.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';

const ENTRY_POINT = join(import.meta.dirname, '../gong.mjs');
const SESSIONS = 'strong-session-serializable';

function gong(args: readonly string[], input = '') {
  return spawnSync(process.execPath, [ENTRY_POINT, ...args], { input, encoding: 'utf8' });
}

function check(file: string, level: string, input?: string) {
  return JSON.parse(gong(['check', file, '--isolation', level, '--json'], input).stdout);
}

test.each([
  ['sessions have no order among each other', 'w(1,1,0,0) r(1,0,1,1)', []],
  ['a session reads its own write', 'w(1,1,7,5) r(1,0,7,2)', ['G-single-process']],
  [
    'the lines of transactions interleave',
    'r(1,0,0,0) r(1,0,1,1) w(1,1,0,0) w(1,2,1,1)',
    ['lost-update'],
  ],
  [
    'sessions number their own transactions',
    'r(1,0,0,0) r(1,0,1,0) w(1,1,0,0) w(1,2,1,0)',
    ['lost-update'],
  ],
  [
    'a first transaction states the initial values',
    'w(1,0,0,0) w(2,0,0,0) r(1,0,1,1) w(2,1,1,1)',
    [],
  ],
  ['-1 marks an aborted write', 'w(1,1,0,-1) r(1,1,1,1)', ['G1a']],
  ['an aborted write is retried', 'w(1,1,0,-1) r(2,9,0,-1) w(1,1,0,0) r(1,1,1,1)', []],
  [
    '64-bit values stay distinct',
    'w(1,9007199254740993,0,0) r(1,9007199254740992,1,1)',
    ['unwritten-element'],
  ],
])('Plume text: %s', (_, lines, anomalies) => {
  const result = check('-', SESSIONS, `\uFEFF\r\n${lines.replaceAll(' ', '\r\n')}`);
  expect(result.anomalies.map(({ name }: { name: string }) => name)).toEqual(
    expect.arrayContaining(anomalies),
  );
  expect(result.valid).toBe(anomalies.length === 0);
});

test.each([
  ['w(1,1,0,0)\nr(1,1,1', /:2:1: .*is not an operation/],
  ['w(1,1,0,0)\nw(1,0,0,1)', /:2:1: transaction 1 writes 0/],
  ['w(1,0,0,0)\nw(2,1,0,0)', /:2:1: transaction 0 writes 0/],
])('the Plume text %j is rejected', (text, error) => {
  expect(check('-', SESSIONS, text).error).toMatch(error);
});

test.each(['check', 'convert', 'stale'])(
  'gong %s invents no real-time order for a Plume text',
  (verb) => {
    const { status, stderr } = gong([verb, '-'], 'w(1,1,0,0)\nr(1,0,1,1)\n');
    expect([status, stderr.slice(0, 9)]).toEqual([64, 'GONG-E391']);
  },
);

test('a Plume text defines its initial state', () => {
  const { stderr } = gong(
    ['check', '-', '--isolation', SESSIONS, '--initial', '0'],
    'r(1,0,0,0)\n',
  );
  expect(stderr).toMatch(/^GONG-E392 +--initial does not apply/);
});

const hasCorpus = await isTestDependencyAvailable('corpus');

test.skipIf(!hasCorpus).each([
  ['dgraph_si', 'strong-session-snapshot-isolation'],
  ['yugabyte_tcc', 'strong-session-snapshot-isolation'],
  ['pg_ser_bug', 'serializable'],
])("IsoVista's history %s violates %s, and has the levels of its EDN form", (name, level) => {
  const stem = join(HISTORY_CORPUS_DIR, '../isolation-corpus/isovista', name);
  const text = check(`${stem}.txt`, level);
  const { levels } = check(`${stem}.edn.gz`, level);
  const untimed = Object.keys(levels).slice(0, -2);
  expect(text.valid).toBe(false);
  expect(untimed.map((one) => text.levels[one])).toEqual(untimed.map((one) => levels[one]));
});
