import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { UserError } from '../../lib/user-error.ts';
import { SETTING_DEFINITIONS } from './config.ts';
import {
  buildSettingsJson,
  gatherSettings,
  settingsHelp,
  environmentVariableName,
} from './settings.ts';

let directory = '';
beforeAll(() => {
  directory = fs.mkdtempSync(path.join(os.tmpdir(), 'gong-settings-'));
});
afterAll(() => fs.rmSync(directory, { recursive: true }));

function file(text: string | Buffer): string {
  const name = path.join(directory, 'node.json');
  fs.writeFileSync(name, text);
  return name;
}

/** Returns the error that the sources cause, as one string. */
function refusalOf(sources: Partial<Parameters<typeof gatherSettings>[0]>): string {
  try {
    gatherSettings({ environment: {}, flags: [], ...sources });
  } catch (error) {
    if (error instanceof UserError) return `${error.kind}: ${error.message}; ${error.why}`;
    throw error;
  }
  return 'accepted';
}

test('settings take precedence in the order --set, environment, file, default', () => {
  const name = file(`{
    // slower than the network
    "raft.heartbeatInterval": "60ms",
    "raft.maxEntriesPerAppend": 32,
    "raft.fsync": "interval",
    "raft.readMode": "stale"
  }`);
  const settings = gatherSettings({
    file: name,
    environment: { GONG_RAFT_FSYNC: 'never', GONG_RAFT_READ_MODE: 'stale', PATH: '/bin' },
    flags: [['raft.readMode', 'linearizable']],
  });
  expect(settings.values).toMatchObject({
    heartbeatIntervalNs: 60_000_000,
    maxEntriesPerAppend: 32,
    fsync: 'never',
    readMode: 'linearizable',
    maxInflightAppends: 16,
  });
  expect(buildSettingsJson(settings)).toMatchObject({
    'raft.heartbeatInterval': { value: '60ms', source: `file ${name}, line 3`, default: '100ms' },
    'raft.fsync': { value: 'never', source: 'environment GONG_RAFT_FSYNC', default: 'always' },
    'raft.readMode': { value: 'linearizable', source: '--set' },
    'raft.maxInflightAppends': { value: '16', source: 'default' },
  });
});

test('every setting has a unique environment variable and appears in /config and --help', () => {
  expect(environmentVariableName('raft.heartbeatInterval')).toBe('GONG_RAFT_HEARTBEAT_INTERVAL');
  const variables = SETTING_DEFINITIONS.map(({ name }) => environmentVariableName(name));
  expect(new Set(variables).size).toBe(SETTING_DEFINITIONS.length);
  const environment = Object.fromEntries(
    SETTING_DEFINITIONS.map(({ fallback }, i) => [variables[i] ?? '', fallback]),
  );
  const described = buildSettingsJson(gatherSettings({ environment, flags: [] }));
  expect(Object.keys(described)).toEqual(SETTING_DEFINITIONS.map(({ name }) => name));
  for (const [i, { name }] of SETTING_DEFINITIONS.entries()) {
    expect(described[name]).toMatchObject({ source: `environment ${variables[i]}` });
    expect(settingsHelp()).toContain(name);
  }
});

test('the error for an invalid setting names its source and the valid values', () => {
  const name = file('{\n "raft.maxInflightAppends": "many"}');
  expect(refusalOf({ file: name })).toMatch(
    /usage: .*raft.maxInflightAppends=many .*node.json, line 2.* 1 to 4096/,
  );
  expect(refusalOf({ environment: { GONG_RAFT_FSYNC: 'maybe' } })).toMatch(
    /raft.fsync=maybe .*environment GONG_RAFT_FSYNC.*always, interval, never/,
  );
  expect(refusalOf({ flags: [['raft.nonsense', '1']] })).toMatch(/raft.nonsense \(--set\)/);
});

test('an invalid setting is rejected even if a later source overrides it', () => {
  const name = file('{"raft.fsync": "maybe"}');
  expect(refusalOf({ file: name, flags: [['raft.fsync', 'always']] })).toMatch(/node.json, line 1/);
});

test('an unknown GONG_RAFT_ environment variable is rejected', () => {
  expect(refusalOf({ environment: { GONG_RAFT_HEARTBEAT: '1s' } })).toMatch(
    /GONG_RAFT_HEARTBEAT .*GONG_RAFT_HEARTBEAT_INTERVAL/,
  );
});

test.each([
  ['{', /valid JSON/],
  ['[]', /an object/],
  ['{"raft.fsync": "never", "raft.fsync": "always"}', /raft.fsync twice/],
  ['{"raft.fsync": null}', /unsupported type for raft.fsync \(line 1\)/],
  ['{"raft.fsync": {"mode": "never"}}', /unsupported type/],
  [
    '{"raft.readMode": "lease", "raft.checkQuorum": false}',
    /raft.readMode=lease .*raft.checkQuorum=false/,
  ],
])('the settings file %s is refused', (text, why) => {
  expect(refusalOf({ file: file(text) })).toMatch(why);
});

test('a settings file may have a byte-order mark, CRLF line endings and UTF-16 encoding', () => {
  const text = '\uFEFF{\r\n"raft.fsync": "never"\r\n}\r\n';
  const utf16 = (): Buffer => Buffer.from(text, 'utf16le');
  for (const saved of [text, utf16(), utf16().swap16()]) {
    const { values } = gatherSettings({ file: file(saved), environment: {}, flags: [] });
    expect(values.fsync).toBe('never');
  }
});

test('the error for a missing settings file names the file', () => {
  expect(refusalOf({ file: path.join(directory, 'absent.json') })).toMatch(/absent.json .*ENOENT/);
});
