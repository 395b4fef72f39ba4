import { defined } from '../../lib/assert.ts';
import { type Defect, rulesOf } from '../../raft/defects/defect.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import type { ScenarioOptions } from './run-scenario.ts';
import type { Constraints } from './swarm/swarm.ts';

/**
 * What a node with this defect runs on; without a name, what the paper's does.
 *
 * @throws InvariantError when there is no such defect
 */
export function planted(name: string | undefined): Pick<ScenarioOptions, 'rules' | 'planted'> {
  if (name === undefined) return {};
  const defect = defectOf(name);
  const { rules, stateRules } = rulesOf(defect);
  const { disk, network } = defect;
  return {
    rules,
    planted: {
      stateRules,
      ...(disk === undefined ? {} : { wrapDisk: disk }),
      ...(network === undefined ? {} : { wrapNetwork: network }),
    },
  };
}

/**
 * Where a defect is looked for: where few runs would touch it, all are of a sort that does. What is asked
 * for wins.
 *
 * @throws InvariantError when there is no such defect
 */
export function soughtWith(name: string | undefined, constraints: Constraints = {}): Constraints {
  if (name === undefined) return constraints;
  const { sought = {} } = defectOf(name);
  const isLeft = Object.keys(sought).every(
    (key) => constraints[key as keyof Constraints] === undefined,
  );
  return isLeft ? { ...constraints, ...sought } : constraints;
}

function defectOf(name: string): Defect {
  return defined(DEFECTS.get(name), `there is a defect ${name}`);
}
