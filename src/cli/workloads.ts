import { workloads } from '../../workloads/index.ts';
import type { Workload, WorkloadSetting } from '../contracts/workload.ts';
import { formatTable } from '../report/text/table.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { requireOneOf } from '../experiments/run/flag-values.ts';
import { targetsForWorkload } from '../targets/index.ts';

export interface WorkloadsFlags {
  readonly json?: boolean;
}

/**
 * `gong workloads`: lists the workloads and their targets, or the details and settings of one
 * workload.
 *
 * @throws UserError (`usage`, GONG-E063) for an unknown workload
 */
export function runWorkloadsCommand(name: string | undefined, flags: WorkloadsFlags): ExitCode {
  if (name !== undefined) requireOneOf('gong workloads', name, workloads.keys());
  const all = [...workloads.values()].filter((one) => name === undefined || one.name === name);
  const describe = name === undefined ? describeWorkloads : describeWorkloadDetails;
  const text = flags.json === true ? `${JSON.stringify(workloadsAsJson(all))}\n` : describe(all);
  process.stdout.write(text);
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
      ...all.map((workload) => [
        workload.name,
        targetsForWorkload(workload).join(', '),
        workload.about,
      ]),
    ]),
    '',
    'To see what a workload detects, its requirements and its settings: gong workloads queue',
    'To run it: gong run --workload queue',
    '',
  ].join('\n');
}

export function describeWorkloadDetails(some: readonly Workload[]): string {
  return some
    .flatMap((workload) => {
      const { name, about, finds, model, functions, inSessions, settings = [] } = workload;
      const [setting] = settings;
      return [
        `${name}: ${about}`,
        `  detects    ${finds}`,
        `  targets    ${targetsForWorkload(workload).join(', ')}, or a custom target that implements ` +
          'these functions:',
        `  functions  ${functions.join(', ')}${inSessions === true ? ', in sessions' : ''}`,
        `  model      ${model} (gong check ${workload.isolationBy === 'dependencies' ? '--isolation' : '--model'})`,
        '',
        ...(setting === undefined
          ? [`gong run --workload ${name}`]
          : [
              ...formatTable([
                ['SETTING', 'DEFAULT', 'BOUNDS', 'DESCRIPTION'],
                ...settings.map((one) => [
                  `workload.${one.name}`,
                  String(one.fallback),
                  `${one.min}..${one.max}`,
                  one.what,
                ]),
              ]),
              '',
              `gong run --workload ${name} --set workload.${setting.name}=${setting.fallback}`,
            ]),
        '',
      ];
    })
    .join('\n');
}
