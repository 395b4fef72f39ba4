import packageJson from '../../../package.json' with { type: 'json' };
import { describeHardware } from '../../results/machine.ts';
import {
  type Manifest,
  MANIFEST_SCHEMA_VERSION,
  readManifest,
  writeManifest,
} from '../../results/manifest.ts';
import { documentedAnomalies } from '../../plan/documented-anomalies.ts';
import { recordFootprint } from '../guards/footprint.ts';
import { gongRevision } from './revision.ts';
import { collectEffectiveSettings, collectTargetSettings } from './recorded-settings.ts';
import { locateProgram } from './tested-program.ts';
import type { GivenOptions, RunFlags } from '../../lib/options/values.ts';
import { parseStoredArgs } from '../../lib/options/command-line.ts';
import { digestCheckTerms } from './check-terms.ts';
import {
  doReadsNeedLeader,
  formatWorkloadNames,
  type RunPlan,
  findPlannedIsolation,
} from '../../plan/run-plan.ts';

export interface ManifestInputs {
  readonly flags: RunFlags;
  readonly options?: GivenOptions;
  /** The command line without `gong`. */
  readonly argv: readonly string[];
  readonly startedAt: Date;
  /** The subdirectory of the results directory that holds the run. */
  readonly suite: string;
  /** Additional settings to record that are not options of `gong run`. */
  readonly settings?: Manifest['config'];
}

/** `gong nightly` sets this variable to the source of the command lines that it generates. */
export const ARGV_SOURCE_ENV_VAR = 'GONG_ARGV_FROM';

/** Builds the manifest before a run starts. Throws a UserError if the program is not installed. */
export async function buildManifest(plan: RunPlan, run: ManifestInputs): Promise<Manifest> {
  const { seed, system } = plan;
  const { flags, argv, startedAt, suite } = run;
  const argvFrom = process.env[ARGV_SOURCE_ENV_VAR];
  const protocol = system.target.clientProtocol?.(system.settings);
  const footprint = recordFootprint(system);
  return {
    schema: MANIFEST_SCHEMA_VERSION,
    gong: packageJson.version,
    node: process.version,
    platform: `${process.platform}-${process.arch}`,
    machine: describeHardware(),
    revision: await gongRevision(),
    argv: ['gong', ...argv],
    options: run.options ?? parseStoredArgs(argv).options,
    ...(argvFrom === undefined ? undefined : { argvFrom }),
    startedAt: startedAt.toISOString(),
    suite,
    ...(plan.purpose === 'pair' && { isSimultaneous: true }),
    seed,
    target: system.target.name,
    program: { ...locateProgram(plan), ...(protocol !== undefined && { protocol }) },
    ...(system.defect === undefined ? undefined : { plantedBug: system.defect.name }),
    cluster: system.clusterKind.name,
    nodes: system.nodes,
    ...(system.roundTrips && { rtt: system.roundTrips.description }),
    ...describeWorkloads(plan),
    ...(footprint && { footprint }),
    config: { ...collectEffectiveSettings(flags, plan), ...run.settings },
    plan: plan.faults.planned,
  };
}

/** Records the guarantee and the settings that the servers reported after their start. */
export async function recordRevisedPlan(path: string, plan: RunPlan): Promise<void> {
  const manifest = await readManifest(path);
  const config = { ...manifest.config, ...collectTargetSettings(plan) };
  const revised = { ...describeWorkloads(plan), config, plan: plan.faults.planned };
  await writeManifest(path, { ...manifest, ...revised });
}

/** A field without a value is undefined, so that it replaces that of an earlier plan. */
function describeWorkloads(plan: RunPlan) {
  const { system, workloads } = plan;
  const [workload, terms] = [formatWorkloadNames(plan), digestCheckTerms(workloads)];
  const [model, audit] = [workloads.map((one) => one.model).join(','), plan.audit?.terms];
  if (workloads.length > 1)
    return { workload, workloads: workloads.map((one) => one.workload.name), model, terms, audit };
  const [sole] = workloads;
  return {
    workload,
    model,
    isolation: sole.isolation,
    clientIsolation: findPlannedIsolation(plan),
    allow: sole.allow,
    documented: {
      ...documentedAnomalies(sole.promise, sole.workload),
      isRaft: system.target.protocol === 'raft',
    },
    readsNeedLeader: doReadsNeedLeader(plan),
    terms,
    audit,
  };
}
