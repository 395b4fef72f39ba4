import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { LaunchRequest } from '../../contracts/target.ts';
import { nodeId } from '../../contracts/names.ts';
import { startScriptedRawServer } from '../testing/raw-server.ts';
import { isTargetFileSpecifier, loadTargetFile } from './load.ts';

/** Writes a target file outside the project and loads it. */
async function load(source: string) {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-target-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const file = path.join(directory, 'my-store.mjs');
  writeFileSync(file, source);
  return loadTargetFile(file);
}

/** Split, because the project bans default exports even inside strings. */
const AS_DEFAULT = ['export', 'default'].join(' ');

const MEMBERS = {
  functions: `['read', 'write']`,
  promises: `() => ({ consistency: 'linearizable' })`,
  probe: `async () => ({})`,
  connect: `() => ({ invoke: async () => ({ type: 'ok', value: null }) })`,
};

const literal = (change: Readonly<Record<string, string>> = {}): string =>
  Object.entries({ ...MEMBERS, ...change })
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${name}: ${value}`)
    .join(', ');

test('isUserTarget distinguishes file paths from target names', () => {
  for (const specifier of ['./x', '/a/b.ts', 'x.ts', 'x.mjs', 'a/b'])
    expect(isTargetFileSpecifier(specifier)).toBe(true);
  for (const specifier of ['raft', 'etcd', 'my-store'])
    expect(isTargetFileSpecifier(specifier)).toBe(false);
});

test('a target loads from the named or default export, with defaults for omitted members', async () => {
  for (const how of ['export const target =', AS_DEFAULT]) {
    const { target } = await load(`${how} { ${literal()} };`);
    expect(target).toMatchObject({
      name: 'my-store',
      readModes: ['default'],
      functions: ['read', 'write'],
      hasLeader: false,
    });
    expect(Object.keys(target)).not.toContain('launch');
    expect(Object.keys(target)).not.toContain('electionTimeoutNsMax');
    expect(target.resolveSettings({})).toEqual({});
    expect(target.promises({ readMode: 'default', settings: {} })).toEqual({
      consistency: 'linearizable',
    });
  }
});

test("a target's members may be class methods that use this", async () => {
  const { target } = await load(`class Mine {
    functions = ['read']; note = 'a cache answers';
    promises() { return { consistency: 'weaker', note: this.note }; }
    async probe() { return {}; }
    connect() { return { invoke: async () => ({ type: 'ok', value: 1 }) }; }
  }
  export const target = new Mine();`);
  expect(target.promises({ readMode: 'default', settings: {} })).toMatchObject({
    note: 'a cache answers',
  });
});

test.each<[string, string, string, RegExp]>([
  ['a syntax error', 'export const target = {', 'GONG-E141', /my-store/],
  ['a module that throws', `throw new Error('no licence');`, 'GONG-E141', /my-store/],
  ['a missing dependency', `import 'no-such-driver';`, 'GONG-E141', /my-store/],
  ['a missing target export', 'export const goal = 1;', 'GONG-E142', /exports no target/],
  ['nothing', '', 'GONG-E142', /exports no target/],
  ['null', 'export const target = null;', 'GONG-E143', /target is null/],
  [
    'a missing connect',
    `export const target = { ${literal({ connect: '' })} };`,
    'GONG-E143',
    /connect/,
  ],
  [
    'an invalid probe',
    `export const target = { ${literal({ probe: '3' })} };`,
    'GONG-E143',
    /probe/,
  ],
  [
    'an empty functions list',
    `${AS_DEFAULT} { ${literal({ functions: '[]' })} };`,
    'GONG-E143',
    /functions/,
  ],
  [
    'a misspelled member',
    `${AS_DEFAULT} { ${literal({ lunch: '() => {}' })} };`,
    'GONG-E143',
    /lunch/,
  ],
])(
  '%s in a target file is a usage error that names the file or member',
  async (_, source, code, what) => {
    await expect(load(source)).rejects.toMatchObject({
      name: 'UserError',
      kind: 'usage',
      code,
      message: expect.stringMatching(what),
    });
  },
);

test.each([
  [{ roles: `'pd'` }, 'roles has the wrong type'],
  [{ roles: `['pd']` }, 'roles[0] must be an object'],
  [{ roles: `[{ name: 'a', count: 3 }]` }, 'roles[0].count'],
  [{ roles: `[{ name: 'a' }, { name: 'b', nodes: 0 }]` }, 'roles[1].nodes'],
  [{ roles: `[{ name: 'a' }, { name: 'a', nodes: 1 }]` }, 'duplicate name'],
  [{ roles: `[{ name: 'a' }, { name: 'b' }]` }, 'exactly one role'],
  [{ roles: `[{ name: 'a', servesClients: false }]` }, 'no role that serves'],
  [{ fatalPatterns: `['panic']` }, 'list of regular expressions'],
])('a target definition with %o is rejected', async (change, what) => {
  await expect(load(`export const target = { ${literal(change)} };`)).rejects.toThrow(what);
});

test('a target without launch keeps its fatalPatterns, for the nodes of a Compose file', async () => {
  const members = literal({ fatalPatterns: '[/^panic/]' });
  const { target } = await load(`export const target = { ${members} };`);
  expect(typeof target.launch).toBe('undefined');
  expect(target.fatalPatterns).toEqual([/^panic/]);
});

test("a target's launch and probe functions receive the node roles", async () => {
  const members = literal({
    hasLeader: 'true',
    roles: `[{ name: 'pd', nodes: 1, servesClients: false }, { name: 'kv' }]`,
    launch: `({ roles }) => ({ command: 'node', env: roles })`,
    probe: `async (url, ns, role) => ({ id: role })`,
  });
  const { target } = await load(`export const target = { ${members} };`);
  const [n1, n2] = [nodeId('n1'), nodeId('n2')];
  const address = {
    nodes: [],
    clusterId: 'c',
    dataDir: '/d',
    host: '127.0.0.1',
    clientPort: 1,
    peerPort: 2,
  };
  const request = { ...address, node: n2, peers: [], initial: [n1, n2], settings: {} };
  expect(target.launch?.(request).env).toEqual({ n1: 'pd', n2: 'kv' });
  expect(await target.probe('http://127.0.0.1:1', 60e9)).toEqual({ id: 'kv' });
  expect(() => target.launch?.({ ...request, initial: [n2] })).toThrow('roles');
});

test("a load error reports the module's error with its line, or that the path is not a file", async () => {
  await expect(load(`\n\nthrow new Error('no licence');`)).rejects.toMatchObject({
    why: 'no licence (line 3)',
  });
  await expect(loadTargetFile('./nowhere.ts')).rejects.toMatchObject({ code: 'GONG-E141' });
  await expect(loadTargetFile(tmpdir())).rejects.toMatchObject({ why: 'the path is not a file' });
});

test.each(['', '// To be written.\n'])(
  'a target file without code (%o) is reported as having no exports',
  async (text) => {
    const directory = mkdtempSync(path.join(tmpdir(), 'gong-target-'));
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    for (const name of ['a.ts', 'a.js', 'a.mjs']) {
      const file = path.join(directory, name);
      writeFileSync(file, text);
      await expect(loadTargetFile(file)).rejects.toMatchObject({
        code: 'GONG-E142',
        why: 'the file has no exports',
      });
    }
  },
);

test('an exception or invalid result from a target function causes an error that names it', async () => {
  const context = { readMode: 'default', settings: {} };
  const invalid = await load(
    `${AS_DEFAULT} { ${literal({
      promises: `() => ({ consistency: 'eventual' })`,
      launch: `() => ({ command: 'x', args: [1] })`,
      resolveSettings: `() => { throw new Error('x is no setting'); }`,
      electionTimeoutNsMax: `() => -1`,
    })} };`,
  );
  const { target } = invalid;
  const usageError = (code: string, text: string) =>
    expect.objectContaining({ code, kind: 'usage', message: expect.stringContaining(text) });
  const request = {
    node: nodeId('n1'),
    nodes: [],
    clusterId: 'c',
    dataDir: '/d',
    host: 'h',
    clientPort: 1,
    peerPort: 2,
    peers: [],
    initial: [],
    settings: {},
  };
  expect(() => target.promises(context)).toThrow(usageError('GONG-E144', 'promises returned'));
  expect(() => target.launch?.(request)).toThrow(usageError('GONG-E144', 'args'));
  expect(() => target.resolveSettings({ x: '1' })).toThrow(
    usageError('GONG-E148', 'x is no setting'),
  );
  expect(() => target.electionTimeoutNsMax?.({})).toThrow(
    usageError('GONG-E144', 'electionTimeoutNsMax'),
  );
  const plain = await load(`${AS_DEFAULT} { ${literal()} };`);
  expect(() => plain.target.resolveSettings({ x: '1' })).toThrow(
    usageError('GONG-E148', 'no settings'),
  );
});

async function loadWithClient(client: string, change: Readonly<Record<string, string>> = {}) {
  const members = literal({ functions: '', probe: '', connect: '', client, ...change });
  return (await load(`export const target = { ${members} };`)).target;
}

test.each([
  [`'redis'`, {}, 'expected: { builtIn } or { command }'],
  [`{ builtin: 'redis' }`, {}, 'client.builtin is not a known member'],
  [`{ builtIn: 'mongo' }`, {}, "expected: 'redis', 'etcd', 'postgres' or 's3'"],
  [`{ builtIn: 'redis', command: 'x' }`, {}, 'client.command is not a known member'],
  [`{ builtIn: 'redis', definiteErrors: [''] }`, {}, 'client.definiteErrors has the wrong type'],
  [`{ builtIn: 'redis' }`, { promises: '' }, 'promises is missing'],
  [`{ builtIn: 'redis' }`, { connect: MEMBERS.connect }, 'cannot be combined with connect'],
  [`{ builtIn: 'redis' }`, { functions: `['txn']` }, 'functions lists txn'],
  [`{ builtIn: 'etcd' }`, { readModes: `['lease']` }, 'readModes lists lease'],
  [`{ builtIn: 'postgres' }`, { hasLeader: 'true' }, 'hasLeader requires a probe'],
  [`{ builtIn: 'etcd' }`, { hasLeader: 'true', protocol: `'raft'` }, 'protocol requires a probe'],
])('the client %s with %j is refused', async (client, change, message) => {
  await expect(loadWithClient(client, change)).rejects.toThrow(message);
});

test.each(['redis', 'etcd', 'postgres'])(
  'the %s client brings no weakness, weak read mode or fault',
  async (name) => {
    const target = await loadWithClient(`{ builtIn: '${name}' }`);
    const [readMode = '', ...others] = target.readModes;
    const promise = target.promises({ readMode, settings: target.resolveSettings({}), nodes: 3 });
    expect(promise).toMatchObject({
      consistency: 'linearizable',
      models: expect.arrayContaining(['cas-register']),
    });
    expect([others, promise.weaknesses, target.faults, target.admin]).toEqual([
      [],
      undefined,
      undefined,
      undefined,
    ]);
  },
);

test("--set overrides the file's defaults for a built-in client, and selects the promised isolation", async () => {
  const target = await loadWithClient(`{ builtIn: 'postgres' }`, {
    resolveSettings: `(given) => ({ ...given, 'postgres.user': 'a', 'postgres.database': 'a' })`,
  });
  const given = { size: '1', 'postgres.user': 'b', 'postgres.isolation': 'read-committed' };
  const settings = target.resolveSettings(given);
  expect(settings).toEqual({ ...given, 'postgres.database': 'a', 'postgres.tls': 'false' });
  expect(target.promises({ readMode: 'default', settings }).isolation).toBe('read-committed');
});

test('only an error that starts with a declared text is a definite failure', async () => {
  await using server = await startScriptedRawServer(['-NOLEADER yet\r\n', '-TIMEOUT NOLEADER\r\n']);
  const target = await loadWithClient(`{ builtIn: 'redis', definiteErrors: ['NOLEADER'] }`);
  await using client = target.connect(server.url, {
    readMode: 'any',
    model: 'register',
    inSessions: false,
  });
  for (const type of ['fail', 'info', 'info'])
    expect(await client.invoke({ f: 'write', key: 'k', value: 1 }, 60e9)).toMatchObject({ type });
});

test.each([
  ['-ERR unknown command', {}],
  ['+cluster_state:fail', { failure: 'the node reports cluster_state:fail' }],
])('the probe of the Redis client reads %s as %j', async (reply, status) => {
  await using server = await startScriptedRawServer(['+PONG\r\n', `${reply}\r\n`]);
  const target = await loadWithClient(`{ builtIn: 'redis' }`);
  expect(await target.probe(server.url, 60e9)).toEqual(status);
});

test('probe and admin receive the started nodes', async () => {
  const target = await loadWithClient(`{ builtIn: 'redis' }`, {
    launch: `() => ({ command: 'true' })`,
    probe: `async (url, _, __, nodes) => ({ id: nodes.find((one) => one.url === url).dataDir })`,
    admin: `{ members: async (_, __, nodes) => ({ voters: nodes.map((one) => one.node) }) }`,
  });
  target.launch?.({
    node: 'n1',
    host: '127.0.0.1',
    clientPort: 1,
    dataDir: '/n1',
  } as LaunchRequest);
  expect(await target.probe('http://127.0.0.1:1', 60e9)).toMatchObject({ id: '/n1' });
  expect(await target.admin?.members?.('', 60e9)).toMatchObject({ voters: ['n1'] });
});

test('a target file declares its traits, and its functions receive the settings', async () => {
  const { target } = await load(
    `export const target = { ${literal({
      isHeavy: 'true',
      survivesWith: "({ sync }, nodes) => (sync === 'on' && nodes > 1 ? ['power'] : [])",
      survivesPowerFailure: "({ sync }) => sync === 'on'",
    })} };`,
  );
  expect(target.isHeavy).toBe(true);
  expect([1, 3].map((nodes) => target.survivesWith?.({ sync: 'on' }, nodes))).toEqual([
    [],
    ['power'],
  ]);
  expect(['on', 'off'].map((sync) => target.survivesPowerFailure?.({ sync }))).toEqual([
    true,
    false,
  ]);
});

test.each([
  [{ isHeavy: '1' }, 'GONG-E143'],
  [{ footprint: '{ readQuotas() {} }' }, 'GONG-E143'],
  [{ survivesWith: "() => 'power'" }, 'GONG-E144'],
  [{ survivesPowerFailure: 'async () => true' }, 'GONG-E144'],
  [{ footprint: '{ findVolatileData: () => true }' }, 'GONG-E144'],
])('the trait %j is refused with %s', async (members, code) => {
  const use = async () => {
    const { target } = await load(`export const target = { ${literal(members)} };`);
    target.survivesWith?.({}, 1);
    target.survivesPowerFailure?.({});
    const { signal } = new AbortController();
    await target.footprint?.findVolatileData({
      urls: [],
      timeoutNs: 1e9,
      signal,
      onUninspected() {},
    });
  };
  await expect(use()).rejects.toMatchObject({ code });
});
