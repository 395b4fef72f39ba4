import { expect, test } from 'vitest';
import { UserError } from '../../lib/user-error.ts';
import { parseNodeSettings, settingWarnings, SETTING_DEFINITIONS } from './config.ts';

test('the node defaults to 100 ms heartbeats, a 1–2 s election timeout and 64 entries per append', () => {
  expect(parseNodeSettings({})).toMatchObject({
    heartbeatIntervalNs: 100_000_000,
    electionTimeout: { minNs: 1_000_000_000, maxNs: 2_000_000_000 },
    maxEntriesPerAppend: 64,
    fsync: 'always',
    readMode: 'linearizable',
  });
});

test('the default of every node setting is a valid value', () => {
  for (const { fallback, parse, name } of SETTING_DEFINITIONS)
    expect(parse(fallback), name).toBeDefined();
});

test('given settings override the defaults', () => {
  const parsed = parseNodeSettings({
    'raft.electionTimeout': '150..300ms',
    'raft.heartbeatInterval': '50ms',
    'raft.fsync': 'never',
  });
  expect(parsed).toMatchObject({
    heartbeatIntervalNs: 50_000_000,
    electionTimeout: { minNs: 150_000_000, maxNs: 300_000_000 },
    fsync: 'never',
  });
});

test('raft.leaseDrift accepts percent and ppm', () => {
  const ppmOf = (drift: string): number =>
    parseNodeSettings({ 'raft.leaseDrift': drift }).leaseDriftPpm;
  expect([ppmOf('500ppm'), ppmOf('1%'), ppmOf('0.05%'), ppmOf('0ppm')]).toEqual([500, 1e4, 500, 0]);
});

test.each([
  [{ 'raft.electionTimeot': '1s' }, 'GONG-E051'],
  [{ 'raft.heartbeatInterval': '100' }, 'GONG-E052'],
  [{ 'raft.electionTimeout': '2000..1000ms' }, 'GONG-E052'],
  [{ 'raft.maxEntriesPerAppend': '0' }, 'GONG-E052'],
  [{ 'raft.fsync': 'sometimes' }, 'GONG-E052'],
  [{ 'raft.preVote': 'on' }, 'GONG-E052'],
  [{ 'raft.leaseDrift': '51%' }, 'GONG-E052'],
  [{ 'raft.leaseDrift': '0.01' }, 'GONG-E052'],
  [{ 'raft.readMode': 'lease', 'raft.checkQuorum': 'false' }, 'GONG-E066'],
])('the settings %o are rejected with %s', (settings, code) => {
  expect(() => parseNodeSettings(settings)).toThrow(UserError);
  expect(() => parseNodeSettings(settings)).toThrow(expect.objectContaining({ code }));
});

const warningsFor = (settings: Readonly<Record<string, string>>) =>
  settingWarnings(parseNodeSettings(settings));

test('the default settings cause no warning', () => {
  expect(warningsFor({})).toEqual([]);
});

test('a 150–300 ms election timeout causes a warning unless the heartbeat interval is shortened (Raft §9.3)', () => {
  expect(warningsFor({ 'raft.electionTimeout': '150..300ms' })).toEqual([
    'the minimum raft.electionTimeout (150 ms) is less than two heartbeat intervals (100 ms ' +
      'each): followers may depose a healthy leader',
  ]);
  expect(
    warningsFor({ 'raft.electionTimeout': '150..300ms', 'raft.heartbeatInterval': '50ms' }),
  ).toEqual([]);
});

test.each([
  [{ 'raft.maxBodyBytes': '1KiB' }, /raft\.maxBodyBytes.*raft\.maxValueBytes/],
  [{ 'raft.batchDelay': '1s' }, /raft\.batchDelay.*raft\.requestTimeout/],
])('the settings %o are accepted with a warning', (settings, warning) => {
  expect(warningsFor(settings)).toEqual([expect.stringMatching(warning)]);
});
