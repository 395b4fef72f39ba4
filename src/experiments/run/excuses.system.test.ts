import { expect, test } from 'vitest';
import type { RunJson } from '../../report/json.ts';
import { FLAWED_TARGET_PATH, ScratchProject } from '../../dev/testing/scratch-project.ts';

const ENTRY = {
  target: 'flawed-target',
  workload: 'rw-register',
  check: 'linearizable',
  reason: 'replicas lag',
  expires: '2999-01-31',
};

// The target makes every second read stale and invents the value of every third.
test('an --expect entry for stale reads does not excuse invented values, and every report counts both', () => {
  using project = new ScratchProject();
  project.writeJson('old.json', [{ ...ENTRY, f: 'read' }]);
  const args =
    '--nodes 1 --workload rw-register --duration 3s --concurrency 1 --expect old.json --json ' +
    '--set staleEvery=2 --set inventEvery=3 --set workload.keys=1 --operation-timeout 30s';
  const run = project.runGong('run', '--target', FLAWED_TARGET_PATH, ...args.split(' '));
  const { anomalies } = JSON.parse(run.stdout) as RunJson;
  expect(run.status).toBe(1);
  expect(run.stderr).toContain('"kinds"');
  expect(anomalies?.[0]).toMatchObject({ kind: 'value-never-written', excusedBy: null });
  const stale = anomalies?.at(-1);
  expect(stale).toMatchObject({ kind: expect.stringMatching(/^stale-/), excusedBy: 'expectation' });
  for (const file of ['run.log', 'summary.md', 'junit.xml', 'report.html']) {
    const report = project.read(`results/latest/${file}`).replaceAll('\\', '');
    expect(report, file).toContain(`${stale?.count} × ${stale?.kind}, known`);
    expect(report, file).toContain(`${anomalies?.[0]?.count} × value-never-written`);
  }

  const check = (kinds: readonly string[]): number | null => {
    project.writeJson('known.json', [{ ...ENTRY, kinds }]);
    return project.runGong('check', 'results/latest', '--expect', 'known.json').status;
  };
  expect(check(['stale-read'])).toBe(1);
  expect(check(['stale-read', 'value-never-written'])).toBe(0);
});

test('faults limit a weaker promise, and an unknown member of it causes a warning', () => {
  using project = new ScratchProject();
  const runWith = (member: string) => {
    project.write(
      `${member}.mjs`,
      `import { target as flawed } from ${JSON.stringify(FLAWED_TARGET_PATH)};
      export const target = { ...flawed, promises: () => ({ consistency: 'weaker', note: 'a cold cache', ${member}: ['kill'] }) };`,
    );
    const args =
      `--target ./${member}.mjs --nodes 1 --workload rw-register --duration 3s --concurrency 1 --json ` +
      '--allow-documented --set staleEvery=2 --set workload.keys=1 --operation-timeout 30s';
    const { stdout, stderr } = project.runGong('run', ...args.split(' '));
    return [
      (JSON.parse(stdout) as RunJson).anomalies?.at(-1)?.excusedBy,
      stderr.includes(`ignores "${member}"`),
    ];
  };
  expect(runWith('faults')).toEqual([null, false]);
  expect(runWith('fault')).toEqual(['promise', true]);
});
