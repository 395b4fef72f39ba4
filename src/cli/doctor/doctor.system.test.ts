import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { ensureImage } from '../../clusters/docker/images/index.ts';
import { requireLocalDockerEngine, hasEngine } from '../../dev/testing/local-engine.ts';
import { probeDockerEngine } from '../../experiments/doctor/containers.ts';
import type { DoctorJson } from '../../experiments/doctor/doctor.ts';

const ENTRY_POINT = path.join(import.meta.dirname, '../gong.mjs');

test('without Docker, gong doctor reports that only local runs work', () => {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [ENTRY_POINT, 'doctor', '--json'],
    {
      encoding: 'utf8',
      env: { ...process.env, DOCKER_HOST: 'unix:///nowhere/docker.sock' },
    },
  );
  expect(stderr).toBe('');
  const found: DoctorJson = JSON.parse(stdout);
  expect(found.containers).toMatchObject([{ name: 'engine', status: 'cannot' }]);
  expect(found.isFit).toBe(true);
  expect(status).toBe(0);
  const works = Object.fromEntries(found.ways.map((way) => [way.command, way.works]));
  expect(works).toMatchObject({
    'npx gong run --cluster local': true,
    'npx gong run --cluster docker': false,
  });
});

describe.runIf(hasEngine)('with Docker', () => {
  test('the capability probe runs in a container and removes it afterwards', async () => {
    const engine = requireLocalDockerEngine();
    await ensureImage(engine, 'tools');
    const facts = await probeDockerEngine();
    // The probe may time out on a busy machine.
    if (!('powers' in facts) || facts.powers === 'too slow') return;
    expect(facts).toMatchObject({ version: engine.version });
    expect(facts.imagesMissing).not.toContain('tools');
    expect(facts.powers).toMatchObject({ hasFreezer: true, hasLoopDevices: true });
    const left = await engine.docker.listContainers({ all: true });
    const ours = left.filter(({ Labels }) => Labels['gong.run']?.startsWith('doctor-'));
    expect(ours).toEqual([]);
  });
});
