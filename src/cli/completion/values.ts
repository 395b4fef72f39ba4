import { ENGINES, FORMATS, ALL_ISOLATION_LEVELS, MODELS, WRITERS } from '../../../checker/index.ts';
import { TOLERABLE_ANOMALIES } from '../../analysis/judge/allow-flag.ts';
import { nemeses } from '../../../nemesis/index.ts';
import { namedWorkloads } from '../../../workloads/index.ts';
import { KEY_DISTRIBUTIONS } from '../../experiments/bench/load/keys.ts';
import { YCSB_WORKLOADS } from '../../experiments/bench/load/mix.ts';
import { QUERY_MODES } from '../../experiments/bench/pgbench/compile.ts';
import { RECIPES } from '../../clusters/docker/images/recipes.ts';
import { READ_ROUTING_MODES } from '../../harness/interpreter/placement.ts';
import { SIMULATED_WORKLOADS } from '../../sim/search/workloads.ts';
import { DEFAULT_SPEC_BY_TARGET } from '../../targets/install/catalog.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import { CLIENT_BUGS } from '../../targets/client-bugs.ts';
import { PLANTED_STORES } from '../../targets/planted/stores.ts';
import { TRACE_LEVELS } from '../../sim/trace/trace.ts';
import { STARTABLE_CLUSTERS } from '../../plan/cluster-kinds/index.ts';
import { TARGETS } from '../../targets/index.ts';
import { type OptionName, listOptionsIn } from '../../lib/options/values.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';

/**
 * Returns the completions for each option and argument, keyed like `run --workload` or
 * `nemeses kind`. The parser's own `choices` are not repeated here. A completion that ends with a
 * colon is followed by a path.
 */
export function listCompletions(): ReadonlyMap<string, readonly string[]> {
  const targets = [...TARGETS.values()].map((make) => make());
  const kinds = [...nemeses.values()];
  const nemesisWords = kinds.flatMap(({ kind, shapes }) =>
    shapes.length === 0 ? [`${kind}:`] : [kind, ...shapes.map(({ shape }) => `${kind}:${shape}`)],
  );
  const settings = [
    ...targets.flatMap((target) => Object.keys(target.resolveSettings({}))),
    ...[...namedWorkloads.values()].flatMap(({ settings: own = [] }) =>
      own.map(({ name }) => `workload.${name}`),
    ),
  ];
  const readModes = targets.flatMap((target) => target.readModes);
  const ofRuns: Partial<Record<OptionName, readonly string[]>> = {
    target: [...TARGETS.keys()],
    cluster: [...STARTABLE_CLUSTERS.keys()],
    workload: [...namedWorkloads.keys()],
    nemesis: ['none', ...nemesisWords],
    defect: [...DEFECTS.keys(), ...CLIENT_BUGS.keys(), ...PLANTED_STORES.keys()],
    isolation: ALL_ISOLATION_LEVELS,
    allow: TOLERABLE_ANOMALIES,
    readMode: readModes,
    readFrom: READ_ROUTING_MODES,
    set: settings.map((name) => `${name}=`),
  };
  const shared = (['run', 'hunt', 'compare', 'sweep', 'stale', 'bench'] as const).flatMap((verb) =>
    listOptionsIn(verb === 'compare' || verb === 'sweep' ? 'series' : verb)
      .filter((name) => name in ofRuns)
      .map((name) => [`${verb} ${flagOfOption(name)}`, ofRuns[name]]),
  );
  const operations = [
    'write',
    'read',
    'reads',
    'mixed:90/10',
    'insert',
    'scan',
    'cas',
    'txn',
    ...YCSB_WORKLOADS.keys(),
    ...readModes.map((mode) => `read:${mode}`),
  ];
  const completions: Readonly<Record<string, Iterable<string>>> = {
    ...Object.fromEntries(shared),
    'check --isolation': ALL_ISOLATION_LEVELS,
    'check --allow': TOLERABLE_ANOMALIES,
    'compare --metric': ['p50', 'p99', 'cpu', 'rate', 'unavailable', 'leaderless', 'elections'],
    'bench --defect': [...DEFECTS.keys(), ...CLIENT_BUGS.keys()],
    ...Object.fromEntries(
      ['bench', 'compare', 'sweep'].flatMap((command) => [
        [`${command} --operations`, operations],
        [`${command} --distribution`, KEY_DISTRIBUTIONS],
        [`${command} --query-mode`, QUERY_MODES],
      ]),
    ),
    'bench --set': settings
      .filter((name) => !name.startsWith('workload.'))
      .map((name) => `${name}=`),
    'sim --workload': SIMULATED_WORKLOADS.keys(),
    'sim --defect': DEFECTS.keys(),
    'sim --trace-level': TRACE_LEVELS,
    'check --model': MODELS.keys(),
    'check --engine': ['auto', ...ENGINES.keys()],
    'check --format': FORMATS.keys(),
    'stale --model': MODELS.keys(),
    'stale --format': FORMATS.keys(),
    'stale --read-modes': ['all', ...readModes],
    'convert --format': FORMATS.keys(),
    'convert --to': WRITERS.keys(),
    'explain-format model': MODELS.keys(),
    'nemeses kind': nemeses.keys(),
    'workloads name': namedWorkloads.keys(),
    'image build names': Object.keys(RECIPES),
    'target fetch names': DEFAULT_SPEC_BY_TARGET.keys(),
  };
  return new Map(
    Object.entries(completions).map(([commandPath, words]) => [commandPath, [...new Set(words)]]),
  );
}
