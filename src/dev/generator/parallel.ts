import { fork } from 'node:child_process';
import { existsSync, statfsSync } from 'node:fs';
import { availableParallelism, tmpdir, totalmem } from 'node:os';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import type { Observation } from './observation.ts';
import { judge } from './oracle.ts';
import type { Setup } from './setups.ts';
import type { JudgedSetup } from './trials.ts';

export type SetupRequest = Pick<Setup, 'name' | 'seed'>;

/** With the flags below, a process takes about half of this. */
const PROCESS_BYTES = 3 * 2 ** 30;
/** A setup spends part of its time waiting for files, so the processes outnumber the cores. */
const PROCESSES = Math.min(availableParallelism() + 1, 8, Math.ceil(totalmem() / PROCESS_BYTES));
/** Full garbage collections are rare with these flags. Each one also discards optimized code. */
const NODE_FLAGS = [
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--single-threaded-gc',
  '--initial-old-space-size=768',
  '--heap-growing-percent=400',
  '--external-memory-accounted-in-global-limit',
  '--no-memory-reducer',
];

const MEMORY_DIRECTORY = '/dev/shm';
const MEMORY_DIRECTORY_BYTES_MIN = 2 ** 32;

/** A setup creates, syncs and removes dozens of files, which costs less in memory. */
function chooseTempDirectory(): string {
  if (!existsSync(MEMORY_DIRECTORY)) return tmpdir();
  const { bavail, bsize } = statfsSync(MEMORY_DIRECTORY);
  return bavail * bsize >= MEMORY_DIRECTORY_BYTES_MIN ? MEMORY_DIRECTORY : tmpdir();
}

/** Tries setups of `drawSetups` in several processes. No setup starts after an error. */
export async function trySetupsInParallel(
  setups: Iterable<Setup>,
  onResult: (result: JudgedSetup) => void,
): Promise<void> {
  const left = [...setups].toReversed();
  const options = { execArgv: NODE_FLAGS, env: { ...process.env, TMPDIR: chooseTempDirectory() } };
  const work = async (): Promise<void> => {
    const child = fork(new URL('./worker-main.ts', import.meta.url), options);
    let answer = Promise.withResolvers<Observation>();
    child.on('message', (observation: Observation) => answer.resolve(observation));
    child.on('error', (error) => answer.reject(error));
    child.on('exit', (code, signal) => answer.reject(new Error(`exit ${code ?? signal}`)));
    try {
      for (let setup = left.pop(); setup !== undefined; setup = left.pop()) {
        const { name, seed } = setup;
        answer = Promise.withResolvers();
        child.send({ name, seed } satisfies SetupRequest);
        const observation = await answer.promise.catch((cause: unknown) => {
          throw new Error(`${name} --seed ${seed} ended its process`, { cause });
        });
        onResult({ ...observation, setup, judgement: judge(setup, observation) });
      }
    } finally {
      left.length = 0;
      child.kill();
    }
  };
  await awaitAllSettled(Array.from({ length: Math.min(PROCESSES, left.length) }, work));
}
