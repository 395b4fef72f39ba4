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
import { formatWorkloadNames, type RunConfig, type RunFlags } from '../../plan/run-config.ts';
import { collectEffectiveSettings, collectTargetSettings } from './recorded-settings.ts';
import { locateProgram } from './tested-program.ts';
import type { GivenOptions } from '../../lib/options/values.ts';
import { parseStoredArgs } from '../../lib/options/command-line.ts';
import { digestCheckTerms } from './check-terms.ts';
import { findClientIsolation } from '../../plan/flags/isolation-flag.ts';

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
  readonly isSimultaneous?: boolean;
}

/** `gong nightly` sets this variable to the source of the command lines that it generates. */
export const ARGV_SOURCE_ENV_VAR = 'GONG_ARGV_FROM';

/** Builds the manifest before a run starts. Throws a UserError if the program is not installed. */
export async function buildManifest(config: RunConfig, run: ManifestInputs): Promise<Manifest> {
  const { seed, plan } = config;
  const { flags, argv, startedAt, suite } = run;
  const argvFrom = process.env[ARGV_SOURCE_ENV_VAR];
  const protocol = config.target.clientProtocol?.(config.settings);
  const footprint = recordFootprint(config);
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
    ...(run.isSimultaneous === true && { isSimultaneous: true }),
    seed,
    target: config.target.name,
    program: { ...locateProgram(config), ...(protocol !== undefined && { protocol }) },
    ...(config.defect === undefined ? undefined : { plantedBug: config.defect.name }),
    cluster: config.clusterKind.name,
    nodes: config.nodes,
    ...(config.roundTrips && { rtt: config.roundTrips.description }),
    workload: formatWorkloadNames(config),
    ...(config.workloads === undefined
      ? describeCheck(config)
      : {
          workloads: config.workloads.map(({ workload }) => workload.name),
          model: config.workloads.map(({ model }) => model).join(','),
        }),
    terms: digestCheckTerms(config.workloads ?? [config]),
    ...(footprint && { footprint }),
    config: { ...collectEffectiveSettings(flags, config), ...run.settings },
    plan,
  };
}

/** Records the guarantee and the settings that the servers reported after their start. */
export async function recordServerSettings(path: string, config: RunConfig): Promise<void> {
  const { isolation: _isolation, allow: _allow, ...manifest } = await readManifest(path);
  const settings = { ...manifest.config, ...collectTargetSettings(config) };
  const terms = digestCheckTerms([config]);
  await writeManifest(path, { ...manifest, ...describeCheck(config), terms, config: settings });
}

function describeCheck(
  config: RunConfig,
): Pick<Manifest, 'model' | 'isolation' | 'clientIsolation' | 'allow' | 'documented'> {
  return {
    model: config.model,
    ...(config.isolation === undefined ? undefined : { isolation: config.isolation }),
    clientIsolation: findClientIsolation(config),
    ...(config.allow && { allow: config.allow }),
    documented: {
      ...documentedAnomalies(config.promise, config.workload),
      isRaft: config.target.protocol === 'raft',
    },
  };
}
