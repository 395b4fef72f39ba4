import { createReadStream, statSync } from 'node:fs';
import { runPaths } from '../../../results/paths.ts';
import { GONG_PROGRAM, startProcess, createTempDirectory } from '../gong.ts';
import { startStore, STORE_TARGET_FILE } from '../external-store.ts';
import { pollPeakMemory } from '../peak-memory.ts';
import { must, type Scenario } from '../scenario.ts';

type EventType = 'invoke' | 'ok' | 'info' | 'fail';

const MEMORY_BYTES_MAX = 500e6;
const VERDICT_SECONDS_MAX = 10;

export const longRun: Scenario = {
  name: 'long-run',
  promise:
    'a 10-minute run at the highest rate needs under 500 MB, loses no event, and has its ' +
    'verdict within 10 s of its end',
  measures: 'limits',
  async run({ isShort, id, log, limit }) {
    await using results = await createTempDirectory();
    await using store = await startStore(id);
    const args = `run --target ${STORE_TARGET_FILE} --endpoints ${store.url} --concurrency 64 --json`;
    const more = ['--duration', isShort ? '5s' : '10m', '--results-dir', results.path];
    // The probes of absent keys reach the server, but not the history.
    more.push('--no-absent-keys');
    const run = startProcess([GONG_PROGRAM, ...args.split(' '), ...more], { id, exit: 0 });
    const peakBytes = await pollPeakMemory(run);
    const ended = await run.ended;
    const { directory, verdict, statistics, notes } = JSON.parse(ended.stdout);
    const paths = runPaths(directory);
    must(verdict.valid === true, `the verdict is ${verdict.valid}`);
    must(notes.length === 0, notes.join('\n'));
    log(
      `${Math.round(statistics.okPerSecond)} operations a second; ` +
        `the harness held ${(peakBytes / 1e6).toFixed(0)} MB at most`,
    );
    must(peakBytes < MEMORY_BYTES_MAX, `the harness used ${peakBytes} bytes`);
    // The modification times of the two files mark the end of the run and the verdict.
    const [ranMs, judgedMs] = [paths.history, paths.verdict].map((file) => statSync(file).mtimeMs);
    const seconds = ((judgedMs ?? Infinity) - (ranMs ?? 0)) / 1e3;
    limit('seconds from the last event to the verdict', seconds, { max: VERDICT_SECONDS_MAX });

    const answer = await fetch(`${store.url}/health`);
    const served = Object.values((await answer.json()) as Readonly<Record<string, number>>);
    const atServer = served.reduce((sum, count) => sum + count, 0);
    const { invoke, ok, info, fail } = await countEventsByType(paths.history);
    log(
      `${atServer} operations at the server; in the history ${ok} ok, ${info} info, ${fail} fail`,
    );
    must(invoke === ok + info + fail, `${invoke} invocations, ${ok + info + fail} completions`);
    must(verdict.operations === ok + info, `the verdict is on ${verdict.operations} operations`);
    must(ok <= atServer && atServer <= ok + info, 'the server and the history do not agree');
  },
};

/** Counts client events by type, independently of Gong's own reader. */
async function countEventsByType(file: string): Promise<Readonly<Record<EventType, number>>> {
  const counts = { invoke: 0, ok: 0, info: 0, fail: 0 };
  let torn = '';
  for await (const chunk of createReadStream(file, {
    encoding: 'latin1',
    highWaterMark: 1 << 20,
  })) {
    const lines = (torn + String(chunk)).split('\n');
    torn = lines.pop() ?? '';
    for (const line of lines) {
      const type = /"type":"(invoke|ok|info|fail)","process":\d/.exec(line)?.[1];
      if (type !== undefined) counts[type as EventType]++;
    }
  }
  must(torn === '', 'the last line is torn');
  return counts;
}
