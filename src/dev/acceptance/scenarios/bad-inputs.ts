import { startProcess } from '../gong.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

/** The fuzzers for each kind of input that a node accepts. */
const FUZZ_TARGET_NAMES = ['peers', 'liars', 'http', 'wal', 'snapshots'];

export const badInputs: Scenario = {
  name: 'bad-inputs',
  promise:
    '100,000 bad inputs each to the peer protocol, HTTP API, WAL and snapshots cause no ' +
    'crash, hang or loss of acknowledged data, and all damage is reported',
  nightlyOnly: 'the fuzzer tests run the same fuzzers',
  async run({ isShort, id, log }) {
    // Unit tests cover thousands of inputs; the short form only tests the command.
    const inputs = isShort ? 200 : 100_000;
    for (const target of FUZZ_TARGET_NAMES) {
      const args = ['src/dev/fuzz/raft/main.ts', '--target', target, '--inputs', String(inputs)];
      const run = await startProcess([...args, '--seed', '7'], { id, exit: 0 }).ended;
      const given = Number(/passed (\d+) inputs/.exec(run.stdout)?.[1] ?? 0);
      must(given >= inputs, `${target}: ${run.stdout}`);
      for (const line of run.stdout.trimEnd().split('\n')) log(line);
    }
    await assertNoProcessLeft(id);
  },
};
