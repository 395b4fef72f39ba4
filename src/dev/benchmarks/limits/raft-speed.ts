import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { startProcess, createTempDirectory } from '../../acceptance/gong.ts';
import { assertNoProcessLeft } from '../../acceptance/processes.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';

export const raftSpeed: Scenario = {
  name: 'raft-speed',
  promise:
    'at 64 connections the reference node batches at least 25 writes per fsync, and its ' +
    'linearizable reads reach three quarters of a bare server; it is also compared with etcd',
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    const json = path.join(results.path, 'figures.json');
    const few = ['--short', '--connections', '64', '--operations', 'write,linearizable read'];
    const args = ['src/dev/benchmarks/raft/main.ts', '--json', json, ...(isShort ? few : [])];
    const run = await startProcess(args, { id }).ended;
    for (const line of run.stdout.trimEnd().split('\n')) log(line);
    // The short form tolerates a missed goal, because it shares the machine.
    must(run.code === 0 || (isShort && run.code === 1), `exit ${run.code}: ${run.stderr}`);
    const { measured } = JSON.parse(await readFile(json, 'utf8'));
    must(measured.length >= (isShort ? 2 : 12), `${measured.length} combinations were measured`);
    for (const { cell, gong } of measured) {
      must(gong.failures === 0, `${gong.failures} requests failed: ${JSON.stringify(cell)}`);
    }
    await assertNoProcessLeft(id);
  },
};
