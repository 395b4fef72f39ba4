import { defined } from '../../lib/assert.ts';
import { type Defect, rulesWithDefect } from '../../raft/defects/defect.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import type { RunScenarioOptions } from './run-scenario.ts';
import type { ScenarioConstraints } from './swarm/parameters.ts';

/**
 * Returns the scenario options that plant the named bug, or none without a name.
 *
 * @throws InvariantError if the bug does not exist
 */
export function makeDefectOptions(
  name: string | undefined,
): Pick<RunScenarioOptions, 'rules' | 'planted'> {
  if (name === undefined) return {};
  const defect = requireDefect(name);
  const { rules, stateRules } = rulesWithDefect(defect);
  return { rules, planted: { stateRules, wrapDisk: defect.disk, wrapNetwork: defect.network } };
}

/**
 * Adds the constraints that a planted bug needs to be reachable, unless the caller has set any of
 * them.
 *
 * @throws InvariantError if the bug does not exist
 */
export function constrainForDefect(
  name: string | undefined,
  constraints: ScenarioConstraints = {},
): ScenarioConstraints {
  if (name === undefined) return constraints;
  const { sought = {} } = requireDefect(name);
  const isLeft = Object.keys(sought).every(
    (key) => constraints[key as keyof ScenarioConstraints] === undefined,
  );
  return isLeft ? { ...constraints, ...sought } : constraints;
}

function requireDefect(name: string): Defect {
  return defined(DEFECTS.get(name), `there is no defect ${name}`);
}
