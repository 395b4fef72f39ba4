import { optionsToArgs } from '../../lib/options/command-line.ts';
import { UserError } from '../../lib/user-error.ts';
import { COMMANDS } from './commands.ts';
import type { Observation } from './observation.ts';
import { judge, type Judgement } from './oracle.ts';
import type { Setup } from './setups.ts';
import { SimulatedProject } from './simulate.ts';

export interface JudgedSetup extends Observation {
  readonly setup: Setup;
  readonly judgement: Judgement;
}

export async function trySetup(setup: Setup): Promise<JudgedSetup> {
  const observation = await observeSetup(setup);
  return { ...observation, setup, judgement: judge(setup, observation) };
}

/** Only one setup at a time can run in a thread. */
export async function observeSetup(setup: Setup): Promise<Observation> {
  using project = new SimulatedProject(setup);
  const exit = await COMMANDS[setup.command](project).catch((error: unknown) => {
    if (!(error instanceof UserError) || error.kind !== 'usage' || project.hasStarted)
      throw new Error(`${setup.name} --seed ${setup.seed} threw`, { cause: error });
    project.text += `${error.code} ${error.message}: ${error.why}\n`;
    return undefined;
  });
  const { differences, differencesBeforeCrash, text } = project;
  return { exit, differences, differencesBeforeCrash, text };
}

/** The line begins with the arguments of `npm run generate` that repeat the setup. */
export function describeResult({ setup, judgement, exit, differences }: JudgedSetup): string {
  const { name, seed, topology, declaration, conduct, options } = setup;
  const store = `${topology}, ${declaration}, ${conduct.latencyNs / 1_000} µs`;
  const result = `${judgement}, exit ${exit ?? 'none'}, ${differences} differences`;
  return `${name} --seed ${seed}: ${result} (${store}; ${optionsToArgs(options).join(' ')})`;
}
