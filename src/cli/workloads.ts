import { maelstromWorkloads, namedWorkloads } from '../../workloads/index.ts';
import type { Workload, WorkloadSetting } from '../contracts/workload.ts';
import { formatTable } from '../report/text/table.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { requireOneOf } from '../plan/flags/flag-values.ts';
import { targetsForWorkload } from '../targets/index.ts';
import { describeForClients } from '../targets/renamed-functions.ts';
import type { JsonFlag } from './run-args.ts';
import { printJson } from './output.ts';
import { needsOf } from '../analysis/checks/table.ts';

/**
 * `gong workloads`: lists the workloads and their targets, or the details and settings of one
 * workload.
 *
 * @throws UserError (`usage`, GONG-E063) for an unknown workload
 */
export function runWorkloadsCommand(name: string | undefined, flags: JsonFlag): ExitCode {
  if (name !== undefined) requireOneOf('gong workloads', name, namedWorkloads.keys());
  const all = [...namedWorkloads.values()].filter((one) => name === undefined || one.name === name);
  const text =
    name === undefined ? describeWorkloads(all) : all.map(describeWorkloadDetails).join('');
  if (flags.json === true) printJson(workloadsAsJson(all));
  else process.stdout.write(text);
  return EXIT.pass;
}

export interface WorkloadsJson {
  readonly schema: 1;
  readonly workloads: readonly {
    readonly name: string;
    readonly about: string;
    readonly finds: string;
    /** The checker model, as accepted by `gong check --model`. */
    readonly model: string;
    readonly targets: readonly string[];
    readonly functions: readonly string[];
    readonly mutations: readonly string[];
    readonly inSessions: boolean;
    readonly settings: readonly WorkloadSetting[];
  }[];
}

export function workloadsAsJson(all: readonly Workload[]): WorkloadsJson {
  return {
    schema: 1,
    workloads: all.map((workload) => {
      const { name, about, finds, model, functions, mutations } = workload;
      const { inSessions = false, settings = [] } = workload;
      const targets = targetsForWorkload(workload);
      return { name, about, finds, model, targets, functions, mutations, inSessions, settings };
    }),
  };
}

export function describeWorkloads(all: readonly Workload[]): string {
  return [
    ...formatTable([
      ['WORKLOAD', 'TARGETS', 'DESCRIPTION'],
      ...all.map((workload) => [workload.name, listTargets(workload), workload.about]),
    ]),
    '',
    'To see what a workload detects, its requirements and its settings: gong workloads queue',
    'To run it: gong run --workload queue',
    '',
  ].join('\n');
}

function listTargets(workload: Workload): string {
  const ofMaelstrom = maelstromWorkloads.has(workload.name) ? ['--bin'] : [];
  return [...ofMaelstrom, ...targetsForWorkload(workload)].join(', ');
}

export function describeWorkloadDetails(workload: Workload): string {
  const { name, about, finds, model, inSessions, settings = [] } = workload;
  const { functions } = describeForClients(workload);
  const rows = settings.map((one) => [
    `workload.${one.name}`,
    String(one.fallback),
    `${one.min}..${one.max}`,
    one.what,
  ]);
  const table = formatTable([['SETTING', 'DEFAULT', 'BOUNDS', 'DESCRIPTION'], ...rows]);
  const [first] = settings;
  return [
    `${name}: ${about}`,
    `  detects    ${finds}`,
    `  targets    ${listTargets(workload)}, or a custom target that implements these functions:`,
    `  functions  ${functions.join(', ')}${inSessions === true ? ', in sessions' : ''}`,
    `  model      ${model} (gong check ${needsOf(workload).spansKeys ? '--isolation' : '--model'})`,
    '',
    ...(first === undefined ? [] : [...table, '']),
    `gong run --workload ${name}${first === undefined ? '' : ` --set workload.${first.name}=${first.fallback}`}`,
    '',
  ].join('\n');
}
