import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { claimPorts } from '../../../clusters/local/ports.ts';
import type { PlantedStoreBugs } from '../../../targets/testing/small-store.ts';
import { gong, createTempDirectory, formatProcessResult } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { readExampleTarget, startStore, STORE_PROGRAM } from '../external-store.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

/**
 * Startup, operations, healing and final reads all have timeouts, so every case ends in this time.
 */
const CASE_SECONDS_MAX = 90;

interface BrokenTargetCase {
  readonly name: string;
  /** The source of the target file. */
  readonly source: string;
  readonly exits: readonly number[];
  /** The output must match this pattern. */
  readonly expected: RegExp;
  /** The external store to run against. By default Gong starts the store. */
  readonly store?: PlantedStoreBugs | 'nobody';
  /** Only the long form runs the case, because it waits for the same timeout as another case. */
  readonly isLong?: boolean;
}

function buildLaunchTargetSource(command: string, args: string): string {
  const launch = `launch: ({ clientPort }) => ({ command: ${command}, args: ${args} }),`;
  return readExampleTarget().replace('  promises:', `  ${launch}\n  promises:`);
}

const storeWith = (planted: PlantedStoreBugs): string =>
  buildLaunchTargetSource(
    'process.execPath',
    `[${JSON.stringify(STORE_PROGRAM)}, String(clientPort), ${JSON.stringify(JSON.stringify(planted))}]`,
  );

/** Returns a target whose probe reports every node as ready. */
function targetWithAlwaysReadyProbe(): string {
  return `${readExampleTarget()}\ntarget.probe = async () => ({});\n`;
}

const BROKEN_TARGET_CASES: readonly BrokenTargetCase[] = [
  {
    name: 'no server at the endpoint',
    source: readExampleTarget(),
    exits: [75],
    expected: /GONG-E033/,
    store: 'nobody',
  },
  {
    name: 'a store that answers its probe with garbage',
    isLong: true,
    source: `${readExampleTarget()}\ntarget.probe = async (url) => (await fetch(url)).json();\n`,
    exits: [75],
    expected: /GONG-E033[\s\S]*probe/,
    store: { garbage: '<html>' },
  },
  {
    name: 'a store that hangs',
    isLong: true,
    source: readExampleTarget(),
    exits: [75],
    expected: /GONG-E033/,
    store: { hang: true },
  },
  {
    name: 'a store that returns garbage while its probe always succeeds',
    isLong: true,
    source: targetWithAlwaysReadyProbe(),
    exits: [64],
    expected: /GONG-E145[\s\S]*<html>/,
    store: { garbage: '<html>' },
  },
  {
    name: 'a store that returns garbage to a client that cannot parse it',
    isLong: true,
    source: targetWithAlwaysReadyProbe().replace('decodeValue(body)', 'JSON.parse(body)'),
    exits: [5],
    expected: /enough-read/,
    store: { garbage: '<html>' },
  },
  {
    name: 'a store that hangs while its probe always succeeds',
    source: targetWithAlwaysReadyProbe(),
    exits: [5],
    expected: /enough-read/,
    store: { hang: true },
  },
  {
    name: 'an external store that dies during the run',
    isLong: true,
    source: readExampleTarget(),
    exits: [75],
    expected: /GONG-E155/,
    store: { dieAfter: 100 },
  },
  {
    name: 'a store that Gong started and that dies during the run',
    source: storeWith({ dieAfter: 100 }),
    exits: [6],
    expected: /^NODE CRASHED .*\bn1\b/m,
  },
  {
    name: 'a client that throws',
    isLong: true,
    source: `export const target = {
      functions: ['read', 'write', 'cas'], promises: () => ({ consistency: 'linearizable' }),
      probe: async () => ({}), connect: () => ({ invoke() { return this.nothing.at(0); } }),
    };`,
    exits: [5],
    expected: /enough-read/,
    store: {},
  },
  {
    name: 'a client that never returns',
    isLong: true,
    source: `export const target = {
      functions: ['read', 'write', 'cas'], promises: () => ({ consistency: 'linearizable' }),
      probe: async () => ({}), connect: () => ({ invoke: () => new Promise(() => {}) }),
    };`,
    exits: [5],
    expected: /enough-read/,
    store: {},
  },
];

export const brokenTargets: Scenario = {
  name: 'broken-targets',
  promise:
    'a target that fails to start, returns garbage, hangs or dies gives a clear error or ' +
    'verdict, in bounded time and with no process left',
  measures: 'limits',
  async run(context) {
    for (const one of BROKEN_TARGET_CASES) {
      if (!context.isShort || one.isLong !== true) await runCase(one, context);
    }
  },
};

async function runCase(one: BrokenTargetCase, { id, limit }: ScenarioContext): Promise<void> {
  const { name, source, exits, expected, store } = one;
  await using directory = await createTempDirectory();
  await writeFile(path.join(directory.path, 'my-target.ts'), source);
  await using owned = new AsyncDisposableStack();
  const where: string[] = [];
  if (store === undefined) where.push('--nodes', '1');
  else if (store === 'nobody')
    where.push('--endpoints', `http://127.0.0.1:${owned.use(await claimPorts(1)).ports[0]}`);
  else where.push('--endpoints', owned.use(await startStore(id, store)).url);
  const args = ['run', '--target', './my-target.ts', '--duration', '4s', ...where];
  const ended = await gong(args, { id, cwd: directory.path });
  const text = formatProcessResult(ended);
  requireExit(ended.code, exits, `${name}: ${text}`);
  must(expected.test(text), `${name} does not say ${expected}: ${text}`);
  must(!/^\s+at .+:\d+:\d+/m.test(ended.stderr), `${name} shows a stack: ${text}`);
  await assertNoProcessLeft(id);
  limit(`${name}: seconds until exit ${ended.code}`, ended.seconds, { max: CASE_SECONDS_MAX });
}
