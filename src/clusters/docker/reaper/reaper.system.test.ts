import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, test } from 'vitest';
import { ensureImage } from '../images/index.ts';
import { createRunLabels } from '../labels.ts';
import { removeRunResources } from '../removal.ts';
import { requireLocalDockerEngine, hasEngine } from '../../../dev/testing/local-engine.ts';
import { listRunResources } from '../testing/run-resources.ts';
import { hasLeftoverResources, removeDeadRunResources, startReaper } from './index.ts';

const LIMIT_MS = 240_000;

async function isGone(runId: string): Promise<boolean> {
  return (await listRunResources(requireLocalDockerEngine(), runId)).length === 0;
}

describe.runIf(hasEngine)('the reaper', () => {
  const runs: string[] = [];
  const owners: ChildProcess[] = [];
  afterEach(async () => {
    for (const owner of owners.splice(0)) owner.kill('SIGKILL');
    for (const run of runs.splice(0)) {
      await removeRunResources(requireLocalDockerEngine(), run);
      await requireLocalDockerEngine()
        .docker.getContainer(`${run}-reaper`)
        .remove({ force: true })
        .catch(() => {});
    }
  });
  const newRun = (name: string): string => {
    const run = `gong-test-${name}-${process.pid}`;
    runs.push(run);
    return run;
  };

  /** Starts a process that creates a paused container, a network and a volume. */
  async function startOwner(runId: string, hasReaper: boolean): Promise<ChildProcess> {
    const program = new URL('./testing/owner.ts', import.meta.url);
    const owner = spawn(process.execPath, [program.pathname, runId, String(hasReaper)], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    owners.push(owner);
    await once(createInterface({ input: owner.stdout }), 'line');
    return owner;
  }

  test(
    'the reaper removes all resources of a killed process, including a paused container and itself',
    { timeout: LIMIT_MS },
    async () => {
      const run = newRun('killed');
      const owner = await startOwner(run, true);
      // The reaper removes nothing while its owner is connected.
      expect(await hasLeftoverResources(requireLocalDockerEngine(), run)).toBe(true);
      owner.kill('SIGKILL');
      // A loaded engine is slow.
      const deadline = performance.now() + 120_000;
      while (!(await isGone(run)) && performance.now() < deadline) await sleep(200);
      expect(await isGone(run)).toBe(true);
    },
  );

  test(
    'the reaper is removed when its owner shuts down cleanly',
    { timeout: LIMIT_MS },
    async () => {
      const run = newRun('clean');
      {
        await using _reaper = await startReaper(requireLocalDockerEngine(), run);
        expect(await isGone(run)).toBe(false);
      }
      expect(await isGone(run)).toBe(true);
    },
  );

  test(
    'the next run removes leftovers of dead processes and keeps resources of live ones',
    { timeout: LIMIT_MS },
    async () => {
      const engine = requireLocalDockerEngine();
      await ensureImage(engine, 'tools');
      const [dead, alive] = [newRun('dead'), newRun('alive')];
      const owner = await startOwner(dead, false);
      await engine.docker.createVolume({ Name: alive, Labels: createRunLabels(alive) });
      expect(await removeDeadRunResources(engine)).not.toContain(dead);
      owner.kill('SIGKILL');
      await once(owner, 'exit');
      // Simulate two runs that start concurrently. Other runs on this machine may also clean up.
      const removed = await Promise.all([
        removeDeadRunResources(engine),
        removeDeadRunResources(engine),
      ]);
      expect(removed.flat()).not.toContain(alive);
      expect(await hasLeftoverResources(engine, dead)).toBe(false);
      expect(await hasLeftoverResources(engine, alive)).toBe(true);
    },
  );
});
