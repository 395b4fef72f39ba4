import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { findIncompatibilities, type StableOutputFields } from '../documents.ts';
import { ROOT } from '../gong.ts';
import { Inconclusive, requireNoErrors } from '../inconclusive.ts';
import {
  type KitCommandCase,
  needsSystemCallFilter,
  readCommandLines,
} from '../released/command-lines.ts';
import { correctValues } from '../released/corrected-values.ts';
import { listKitDirectories, type ReleaseKitTestContext, readKitJson } from '../released/kit.ts';
import { runLibraryProgram } from '../released/library.ts';
import { verifyReleasedNodeData } from '../released/node-data.ts';
import { runCommandLine } from '../released/run-command-line.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { installTarball } from '../tarball.ts';
import { runConcurrently } from '../concurrency.ts';

const CONCURRENT_COMMANDS_MAX = 2;
/**
 * For checks that start a cluster. On a busy machine a run of a few seconds may prove nothing, or lose a port to
 * another process. The kits have so many runs that a second attempt at all of them would often be inconclusive too.
 */
const CLUSTER_CHECK_ATTEMPTS = 4;

type LogFunction = ScenarioContext['log'];
type OutputsByName = Readonly<Record<string, StableOutputFields>>;

export const released: Scenario = {
  name: 'released',
  promise:
    'programs written for a release, and data stored by it, work with the installed package ' +
    'and in a checkout',
  startsFirst: true,
  async run(context) {
    const { id, isShort, log, has } = context;
    const hasFilter = await has('seccomp');
    const installed = path.join(await installTarball(id), 'gong');
    for (const root of isShort ? [installed] : [installed, ROOT]) {
      for (const kit of listKitDirectories()) {
        const trial = { kit, root, id };
        log(`${path.basename(kit)}, ${root === ROOT ? 'checkout' : 'installed package'}`);
        await checkLibrary(trial, log);
        await checkCommandLines(trial, hasFilter, context);
        await checkNodeDataCompatibility(trial, context);
      }
    }
  },
};

async function checkLibrary(trial: ReleaseKitTestContext, log: LogFunction): Promise<void> {
  const printed = await runLibraryProgram(trial);
  const recorded = readKitJson(trial.kit, 'library.json') as typeof printed;
  // The text of the explanation may change between versions.
  const [now, before] = [printed, recorded].map((one) => ({
    ...one,
    sentence: typeof one['sentence'],
  }));
  must(isDeepStrictEqual(now, before), `the library program printed ${JSON.stringify(printed)}`);
  log('the library program prints the recorded values');
}

async function checkCommandLines(
  trial: ReleaseKitTestContext,
  hasFilter: boolean,
  { log, note }: ScenarioContext,
): Promise<void> {
  const lines = readCommandLines(trial.kit);
  const recorded = readKitJson(trial.kit, 'commands.json') as OutputsByName;
  const isRecorded = isDeepStrictEqual(
    lines.map(({ text }) => text),
    Object.keys(recorded),
  );
  must(isRecorded, 'commands.json was recorded for other command lines');
  const failures: unknown[] = [];
  const check = async (line: KitCommandCase): Promise<void> => {
    const attempt = async (): Promise<void> => {
      const now = { [line.text]: await runCommandLine(line, lines, trial) };
      assertOutputsCompatible(recorded, now);
    };
    await repeatIfInconclusive(
      line.type === 'live' ? CLUSTER_CHECK_ATTEMPTS : 1,
      attempt,
      note,
    ).catch((error: unknown) => failures.push(error));
  };
  // The lines that start a cluster take longest, so they start first.
  const ordered = lines
    .filter((line) => hasFilter || !needsSystemCallFilter(line, trial.kit))
    .toSorted((a, b) => Number(b.type === 'live') - Number(a.type === 'live'));
  await runConcurrently(ordered, CONCURRENT_COMMANDS_MAX, check);
  requireNoErrors(failures);
  log(`${ordered.length} command lines give the recorded exit codes, fields, values and files`);
}

async function checkNodeDataCompatibility(
  trial: ReleaseKitTestContext,
  { log, note }: ScenarioContext,
): Promise<void> {
  const recorded = readKitJson(trial.kit, 'routes.json') as OutputsByName;
  const attempt = async (): Promise<void> => {
    const now = await verifyReleasedNodeData(trial);
    const dropped = Object.keys(recorded).filter((route) => !(route in now));
    must(dropped.length === 0, `not called: ${dropped.join(', ')}`);
    assertOutputsCompatible(recorded, now);
  };
  await repeatIfInconclusive(CLUSTER_CHECK_ATTEMPTS, attempt, note);
  const routes = Object.keys(recorded).length;
  log(
    `a node keeps the stored values, sessions and locks, and answers ${routes} routes as recorded`,
  );
}

/** An output without a record belongs to a route that was added after the release. */
function assertOutputsCompatible(recorded: OutputsByName, now: OutputsByName): void {
  const found = Object.entries(now).flatMap(([name, output]) => {
    const before = recorded[name];
    return before === undefined
      ? []
      : findIncompatibilities(correctValues(name, before), output).map((one) => `${name}: ${one}`);
  });
  must(found.length === 0, found.join('\n'));
}

/** Throws a wrong result at once, and otherwise the error of the last attempt. */
async function repeatIfInconclusive(
  count: number,
  attempt: () => Promise<void>,
  note: LogFunction,
): Promise<void> {
  for (let left = count - 1; left > 0; left--) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof Inconclusive)) throw error;
      note(`repeated ${error.message.split('\n', 1)[0]}`);
    }
  }
  return attempt();
}
