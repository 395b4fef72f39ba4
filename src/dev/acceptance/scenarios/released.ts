import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { differences, type Output } from '../documents.ts';
import { ROOT } from '../gong.ts';
import { type CommandLine, commandLinesOf } from '../released/command-lines.ts';
import { kitDirectories, type KitTrial, readKitJson } from '../released/kit.ts';
import { runLibraryProgram } from '../released/library.ts';
import { runNode } from '../released/node-data.ts';
import { runCommandLine } from '../released/run-command-line.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { sideBySide } from '../side-by-side.ts';

const LINES_AT_ONCE = 2;
/**
 * For checks that start a cluster. On a busy machine a run of a few seconds may prove nothing, or lose a port to
 * another process. An incompatible change fails every attempt.
 */
const LIVE_ATTEMPTS = 4;

type Say = ScenarioContext['say'];
type Outputs = Readonly<Record<string, Output>>;

export const released: Scenario = {
  name: 'released',
  promise: 'programs written for a release, and data stored by it, still work',
  async run({ id, say }) {
    for (const kit of kitDirectories()) {
      const trial = { kit, root: ROOT, id };
      say(path.basename(kit));
      await checkLibrary(trial, say);
      await checkCommandLines(trial, say);
      await checkNode(trial, say);
    }
  },
};

async function checkLibrary(trial: KitTrial, say: Say): Promise<void> {
  const printed = await runLibraryProgram(trial);
  const recorded = readKitJson(trial.kit, 'library.json') as typeof printed;
  // The text of the explanation may change between versions.
  const [now, before] = [printed, recorded].map((one) => ({
    ...one,
    sentence: typeof one['sentence'],
  }));
  must(isDeepStrictEqual(now, before), `the library program printed ${JSON.stringify(printed)}`);
  say('the library program prints the recorded values');
}

async function checkCommandLines(trial: KitTrial, say: Say): Promise<void> {
  const lines = commandLinesOf(trial.kit);
  const recorded = readKitJson(trial.kit, 'commands.json') as Outputs;
  const isRecorded = isDeepStrictEqual(
    lines.map(({ text }) => text),
    Object.keys(recorded),
  );
  must(isRecorded, 'commands.json was recorded for other command lines');
  const failures: string[] = [];
  const check = async (line: CommandLine): Promise<void> => {
    const attempt = async (): Promise<void> => {
      const now = { [line.text]: await runCommandLine(line, lines, trial) };
      mustMatch(recorded, now);
    };
    await withAttempts(line.type === 'live' ? LIVE_ATTEMPTS : 1, attempt, say).catch(
      (error: unknown) => failures.push(String(error)),
    );
  };
  // The lines that start a cluster take longest, so they start first.
  const ordered = lines.toSorted((a, b) => Number(b.type === 'live') - Number(a.type === 'live'));
  await sideBySide(ordered, LINES_AT_ONCE, check);
  must(failures.length === 0, failures.join('\n'));
  say(`${lines.length} command lines give the recorded exit codes, fields, values and files`);
}

async function checkNode(trial: KitTrial, say: Say): Promise<void> {
  const recorded = readKitJson(trial.kit, 'routes.json') as Outputs;
  const attempt = async (): Promise<void> => {
    const now = await runNode(trial);
    const dropped = Object.keys(recorded).filter((route) => !(route in now));
    must(dropped.length === 0, `not called: ${dropped.join(', ')}`);
    mustMatch(recorded, now);
  };
  await withAttempts(LIVE_ATTEMPTS, attempt, say);
  const routes = Object.keys(recorded).length;
  say(
    `a node keeps the stored values, sessions and locks, and answers ${routes} routes as recorded`,
  );
}

/** An output without a record belongs to a route that was added after the release. */
function mustMatch(recorded: Outputs, now: Outputs): void {
  const found = Object.entries(now).flatMap(([name, output]) => {
    const before = recorded[name];
    return before === undefined ? [] : differences(before, output).map((one) => `${name}: ${one}`);
  });
  must(found.length === 0, found.join('\n'));
}

/** Throws the error of the last attempt if all attempts fail. */
async function withAttempts(count: number, attempt: () => Promise<void>, say: Say): Promise<void> {
  for (let left = count - 1; left > 0; left--) {
    try {
      return await attempt();
    } catch (error) {
      say(`trying again after ${String(error).split('\n', 1)[0]}`);
    }
  }
  return attempt();
}
