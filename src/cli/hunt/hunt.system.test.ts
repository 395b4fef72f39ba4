import { expect, test } from 'vitest';
import { createTempDirectory, gong } from '../../dev/acceptance/gong.ts';
import type { HuntResult } from '../../experiments/hunt/result.ts';

test('a hunt finds and shrinks a planted bug, and its replay file fails only with the bug', async () => {
  await using directory = await createTempDirectory();
  const run = async (args: string) => {
    const options = { id: `hunt-${process.pid}`, cwd: directory.path };
    return JSON.parse((await gong([...args.split(' '), '--json'], options)).stdout);
  };
  const bug = '--defect lock-granted-while-held';
  const hunt: HuntResult = await run(
    `hunt ${bug} --workload lock --nodes 1 --nemesis none --jobs 1 --seed 1 --shrink-budget 1s`,
  );
  expect(hunt).toMatchObject({ exit: 1, findings: [{ faults: 0 }] });
  const { runs, failed } = hunt.findings[0]?.reproduction ?? { runs: 1, failed: 0 };
  expect(failed).toBe(runs);
  const replay = `run --schedule ${hunt.findings[0]?.replayFile} --no-html --until-failure 2`;
  expect(await run(`${replay} ${bug} --stop-on-violation`)).toMatchObject({
    exit: 1,
    workload: 'lock',
    repeats: { runs: 1, passed: 0 },
  });
  expect(await run(`${replay} --duration 2s`)).toMatchObject({
    verdict: { valid: true },
    repeats: { runs: 2 },
  });
});
