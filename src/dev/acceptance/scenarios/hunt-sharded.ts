import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import { USER_HISTORIES_DIR } from '../../testing/needs.ts';
import { createTempDirectory, gong } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

const CASES_DIR = path.join(USER_HISTORIES_DIR, '..');
const PARTITIONED = `${CASES_DIR}/sharded/partitioned.ts`;
const HUNT_FLAGS = '--jobs 1 --rate 200/s --seed 1 --json'.split(' ');

/** The short form checks only the plans. */
export const huntSharded: Scenario = {
  name: 'hunt-sharded',
  promise:
    'a hunt passes a correct store with unreplicated shards and measures no failover there, and ' +
    'its plan omits no workload silently',
  needs: ['cases'],
  async run({ id, isShort, log }) {
    await using directory = await createTempDirectory();
    const hunt = (target: string, ...flags: readonly string[]) =>
      gong(['hunt', '--target', target, ...flags], { id, cwd: directory.path, exit: 0 });
    const findInPlan = async (target: string, pattern: RegExp): Promise<string> => {
      const { stderr } = await hunt(target, '--dry-run');
      const [line] = pattern.exec(stderr) ?? [];
      must(line !== undefined, `the plan lacks ${pattern.source}:\n${stderr}`);
      log(`${path.basename(target)}: ${line}`);
      return line;
    };
    const jobs = /budget .* at a time/;
    const withRoles = await findInPlan(`${CASES_DIR}/sharded/with-roles.ts`, jobs);
    must(withRoles === (await findInPlan(PARTITIONED, jobs)), 'roles change the number of jobs');
    await findInPlan('nats@2.9', /workloads (?=.*queue)(.*, )?register\b.*/);
    await findInPlan(`${CASES_DIR}/real-systems/models.ts`, /cas-register, so cas will not be/);
    if (isShort) return;

    for (const flags of ['--budget 15s --audit', '--budget 10s --no-audit']) {
      const { stdout } = await hunt(PARTITIONED, ...flags.split(' '), ...HUNT_FLAGS);
      const { failoverNs, scenarios, audits }: HuntResult = JSON.parse(stdout);
      must(failoverNs === null, `the hunt measured a failover of ${failoverNs} ns`);
      const deposed = scenarios?.find(({ name }) => name === 'deposed-leader');
      must(deposed?.trials === 1 && deposed.reached === 0, JSON.stringify(deposed));
      const notes = audits?.omitted.map(({ why }) => why).join('; ') ?? '';
      must(flags.includes('--no-audit') || /\bn\d\b/.test(notes), `no note names a node: ${notes}`);
      log(`${flags}: passed without a failover. ${notes}`);
    }
  },
};
