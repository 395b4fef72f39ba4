import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createTempDirectory, formatProcessResult, gong } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { STORES_DIR } from '../own-stores.ts';
import { must, type Scenario } from '../scenario.ts';

const SECONDS_MAX = 10;

interface MistakeCase {
  readonly name: string;
  /** The members that replace those of a working target. */
  readonly members: string;
  readonly cause: RegExp;
  readonly flags?: string;
  /** Whether Gong must wait for the whole time to start. */
  readonly waits?: boolean;
  readonly isShort?: boolean;
}

const launching = (change: string): string => `launch: (r) => launchWith({ ...r, ${change} })`;
const invoking = (body: string): string =>
  `connect(url) { const http = new HttpClient(url); return { close: () => http.close(), async invoke(op, ns) { ${body} } }; }`;

const MISTAKES: readonly MistakeCase[] = [
  {
    name: 'a misspelt program',
    members: "launch: () => ({ command: 'gong-no-such-store' })",
    cause: /gong-no-such-store was not found/,
  },
  {
    name: 'a misspelt script',
    members: "launch: () => ({ command: process.execPath, args: ['./stor.mjs'] })",
    cause: /stor\.mjs exists neither/,
  },
  {
    name: 'a command that returns at once',
    members: "launch: () => ({ command: 'true' })",
    cause: /must stay in the foreground/,
    isShort: true,
  },
  {
    name: 'one port for all nodes',
    members: launching('clientPort: r.nodes[0].clientPort'),
    cause: /a port of n\d is in use/,
  },
  {
    name: 'swapped ports',
    members: launching('clientPort: r.peerPort, peerPort: r.clientPort'),
    cause: /GET \/status got status 404|serves clients on port \d+ instead of/,
  },
  {
    name: 'a client port of its own',
    members: launching('clientPort: 0'),
    cause: /n1 serves clients on port \d+ instead of its client port/,
    isShort: true,
  },
  {
    name: 'a peer port of its own',
    members: launching('peerPort: 0'),
    cause: /nothing listens on n1's peer port \d+/,
  },
  {
    name: 'peers that bypass the proxies',
    members: launching(
      'peers: r.nodes.filter(({ id }) => id !== r.node).map((one) => ({ ...one, port: one.clientPort }))',
    ),
    cause: /bypass the link proxies[^]*--cluster netns/,
    flags: '--nemesis partition:one --nemesis-interval 10s',
  },
  {
    name: 'a probe with a wrong path',
    members:
      'async probe(url, ns) { await using http = new HttpClient(url); ' +
      "return (await http.request({ method: 'GET', path: '/health' }, ns)).status === 200 ? {} : undefined; }",
    cause: /GET \/health got status 404/,
  },
  {
    name: 'a probe with another name for the leader',
    members: "hasLeader: true, probe: async () => ({ role: 'primary', term: 1 })",
    cause: /role 'primary'; allowed are leader, follower/,
  },
  {
    name: 'a request with a wrong path',
    members: invoking(
      "const { status } = await http.request({ method: 'PUT', path: '/kv' }, ns); return { type: 'info', error: `status ${status}` };",
    ),
    cause: /every (read|write) operation fails[^]*status 404/,
  },
  {
    name: 'an exception in invoke',
    members: invoking('return { type: "ok", value: JSON.parse(body) };'),
    cause: /ReferenceError: body is not defined/,
  },
  {
    name: 'a node that never listens',
    members: "launch: () => ({ command: 'sleep', args: ['100'] })",
    cause: /nothing listens on n1's client port/,
    waits: true,
  },
];

export const setupMistakes: Scenario = {
  name: 'setup-mistakes',
  promise:
    'typical mistakes in a target file exit with 64 and their cause within 10 s, and a store ' +
    'that starts slowly passes',
  measures: 'limits',
  async run({ isShort, id, log, limit }) {
    await using directory = await createTempDirectory();
    const run = async (members: string, flags = '') => {
      await writeFile(
        path.join(directory.path, 'target.ts'),
        `import { HttpClient } from 'gong/target';
        import { launchWith, target as store } from '${STORES_DIR}/quorum/target.ts';
        export const target = { ...store, ${members} };`,
      );
      const args = `run --target ./target.ts --rate 100/s ${flags}`.trim().split(' ');
      return gong(args, { id, cwd: directory.path });
    };
    for (const { name, members, cause, flags, waits = false, ...mistake } of MISTAKES) {
      if (isShort && mistake.isShort !== true) continue;
      const ended = await run(members, flags);
      const text = `${name}: ${formatProcessResult(ended)}`;
      requireExit(ended.code, 64, text);
      must(cause.test(ended.stderr.replaceAll(/\s+/g, ' ')), text);
      if (!waits) limit(`${name}: seconds`, ended.seconds, { max: SECONDS_MAX });
      log(`${name}, ${ended.seconds.toFixed(1)} s: ${/^GONG-.*/m.exec(ended.stderr)?.[0]}`);
    }
    if (isShort) return;
    const slow = await run(
      `launch(r) { const { command, args } = launchWith(r);
        return { command: 'sh', args: ['-c', 'sleep 15; exec "$@"', 'sh', command, ...args] }; }`,
      '--duration 8s --threshold ok>50%',
    );
    requireExit(slow.code, 0, formatProcessResult(slow));
    log('a store that needs 15 s to start: exit 0');
  },
};
