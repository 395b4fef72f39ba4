import { workloads } from '../../workloads/index.ts';
import type { Workload, WorkloadSetting } from '../contracts/workload.ts';
import { formatTable } from '../report/text/table.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { oneOf } from '../experiments/run/flag-values.ts';
import { targetsFor } from '../targets/index.ts';

/** The options of `gong workloads` as the parser gives them. */
export interface WorkloadsFlags {
  readonly json?: boolean;
}

/**
 * `gong workloads`: what clients may do, and of which stores; of one, what it finds, what a store needs for it,
 * and its settings.
 *
 * @throws UserError (`usage`, GONG-E063) when there is no such workload
 */
export function workloadsVerb(name: string | undefined, flags: WorkloadsFlags): ExitCode {
  if (name !== undefined) oneOf('gong workloads', name, workloads.keys());
  const all = [...workloads.values()].filter((one) => name === undefined || one.name === name);
  const describe = name === undefined ? describeWorkloads : describeInFull;
  const text = flags.json === true ? `${JSON.stringify(workloadsAsJson(all))}\n` : describe(all);
  process.stdout.write(text);
  return EXIT.pass;
}

/** What `gong workloads --json` prints. */
export interface WorkloadsJson {
  readonly schema: 1;
  readonly workloads: readonly {
    readonly name: string;
    readonly about: string;
    readonly finds: string;
    /** Of the checker: `gong check --model`. */
    readonly model: string;
    /** Those that come with Gong and can do it. */
    readonly targets: readonly string[];
    /** What the clients of a target must know. */
    readonly functions: readonly string[];
    readonly mutations: readonly string[];
    /** True when they must be able to hold sessions as well. */
    readonly inSessions: boolean;
    readonly settings: readonly WorkloadSetting[];
  }[];
}

/** All that the code says of them. */
export function workloadsAsJson(all: readonly Workload[]): WorkloadsJson {
  return {
    schema: 1,
    workloads: all.map((workload) => {
      const { name, about, finds, model, functions, mutations } = workload;
      const { inSessions = false, settings = [] } = workload;
      const targets = targetsFor(workload);
      return { name, about, finds, model, targets, functions, mutations, inSessions, settings };
    }),
  };
}

/** For people: a line for each. */
export function describeWorkloads(all: readonly Workload[]): string {
  return [
    ...formatTable([
      ['WORKLOAD', 'TARGETS', 'WHAT CLIENTS DO'],
      ...all.map((workload) => [workload.name, targetsFor(workload).join(', '), workload.about]),
    ]),
    '',
    'gong workloads queue shows what it finds, what a store must be able to do for it, and its settings.',
    'gong run --workload queue takes it.',
    '',
  ].join('\n');
}

/** For people: all that there is to know before one of them is chosen. */
export function describeInFull(some: readonly Workload[]): string {
  return some
    .flatMap((workload) => {
      const { name, about, finds, model, functions, inSessions, settings = [] } = workload;
      const [setting] = settings;
      return [
        `${name}: ${about}`,
        `  finds      ${finds}`,
        `  targets    ${targetsFor(workload).join(', ')}, or a file of your own whose clients know these:`,
        `  functions  ${functions.join(', ')}${inSessions === true ? ', in sessions' : ''}`,
        `  model      ${model} (gong check ${workload.isolationBy === 'dependencies' ? '--isolation' : '--model'})`,
        '',
        ...(setting === undefined
          ? [`gong run --workload ${name}`]
          : [
              ...formatTable([
                ['SETTING', 'DEFAULT', 'BOUNDS', 'WHAT IT IS'],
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
