/** The folders of `src/`, from the top layer to the bottom one. Imports point only downwards. */
export const LAYERS: readonly string[] = [
  'dev',
  'cli',
  'library',
  'experiments',
  'sim',
  'plan',
  'report',
  'harness',
  'targets',
  'clusters',
  'raft',
  'analysis',
  'results',
  'contracts',
  'lib',
];

/** Restrictions for the files below a path. The rule with the longest matching path applies. */
export interface ImportRule {
  readonly path: string;
  /** The paths that it may import besides its own. By default, every lower layer. */
  readonly imports?: readonly string[];
  /** A core uses no `node:` module, npm package, timer, clock or global randomness. */
  readonly isCore?: true;
  /** The npm packages that a core may use nevertheless. */
  readonly packages?: readonly string[];
  readonly typesOnly?: true;
}

const LIB_DIR = 'src/lib';
const CONTRACTS_DIR = 'src/contracts';
const WORKLOAD_GENERATOR_PATH = 'workloads/generator';
const RAFT_ALLOWED_IMPORTS = ['src/raft/core', 'src/raft/kv', 'src/raft/driver', LIB_DIR];
const SIM_ALLOWED_IMPORTS = [...RAFT_ALLOWED_IMPORTS, 'src/raft/client', CONTRACTS_DIR, 'checker'];
const TARGET_ALLOWED_IMPORTS = [
  'src/targets',
  'src/raft/client',
  'src/raft/kv/limits.ts',
  CONTRACTS_DIR,
  LIB_DIR,
];

const core = (path: string, imports: readonly string[]): ImportRule => ({
  path,
  imports,
  isCore: true,
});

export const IMPORT_RULES: readonly ImportRule[] = [
  ...['dev', 'cli', 'library', 'experiments', 'plan', 'analysis', 'results'].map((name) => ({
    path: `src/${name}`,
  })),
  core('checker', []),
  core(WORKLOAD_GENERATOR_PATH, [CONTRACTS_DIR, LIB_DIR, 'checker']),
  core('workloads', [WORKLOAD_GENERATOR_PATH, CONTRACTS_DIR, LIB_DIR, 'checker']),
  core('nemesis', [WORKLOAD_GENERATOR_PATH, CONTRACTS_DIR, LIB_DIR]),

  core(LIB_DIR, []),
  ...['threads', 'processes', 'modules', 'options', 'apt', 'directories.ts', 'log-tail.ts'].map(
    (name) => ({
      path: `${LIB_DIR}/${name}`,
      imports: [LIB_DIR],
    }),
  ),
  { ...core(CONTRACTS_DIR, [LIB_DIR, 'checker']), typesOnly: true },
  {
    ...core('src/analysis/statistics', [LIB_DIR, 'src/analysis/staleness/report.ts']),
    packages: ['hdr-histogram-js'],
  },
  core('src/analysis/staleness', [LIB_DIR, 'checker']),
  { path: 'src/analysis/staleness/files' },

  core('src/raft/core', [LIB_DIR]),
  core('src/raft/kv', [LIB_DIR]),
  core('src/raft/driver', RAFT_ALLOWED_IMPORTS),
  core('src/raft/client', ['src/raft/kv', CONTRACTS_DIR, LIB_DIR, 'checker']),
  core('src/raft/defects', RAFT_ALLOWED_IMPORTS),
  { path: 'src/raft/node', imports: RAFT_ALLOWED_IMPORTS },
  { path: 'src/raft/defects/process', imports: ['src/raft', LIB_DIR] },

  { path: 'src/clusters', imports: [CONTRACTS_DIR, LIB_DIR] },
  { path: 'src/targets', imports: [...TARGET_ALLOWED_IMPORTS, 'checker'] },
  { path: 'src/targets/index.ts', imports: [...TARGET_ALLOWED_IMPORTS, 'workloads'] },
  {
    path: 'src/targets/workload-compatibility.ts',
    imports: [...TARGET_ALLOWED_IMPORTS, 'workloads'],
  },
  {
    path: 'src/targets/install',
    imports: [...TARGET_ALLOWED_IMPORTS, 'src/clusters/docker/images/bundle.ts'],
  },
  { path: 'src/targets/planted', imports: [...TARGET_ALLOWED_IMPORTS, 'checker', 'src/raft/kv'] },
  {
    path: 'src/targets/raft',
    imports: [...TARGET_ALLOWED_IMPORTS, 'checker', 'src/raft/node/config.ts', 'src/raft/driver'],
  },

  // The harness knows targets and clusters only by their contracts.
  {
    path: 'src/harness',
    imports: [
      'src/analysis',
      'src/results',
      WORKLOAD_GENERATOR_PATH,
      CONTRACTS_DIR,
      LIB_DIR,
      'checker',
    ],
  },
  core('src/harness/interpreter', [WORKLOAD_GENERATOR_PATH, CONTRACTS_DIR, LIB_DIR, 'checker']),
  {
    path: 'src/report',
    imports: ['src/analysis', 'src/results', 'nemesis', CONTRACTS_DIR, LIB_DIR, 'checker'],
  },
  { ...core('src/report/browser', [LIB_DIR]), packages: ['uplot'] },
  core('src/sim', SIM_ALLOWED_IMPORTS),
  { path: 'src/sim/search' },
];

/** One static or dynamic import, or one re-export. */
export interface ImportEdge {
  /** The path from the repository root, with forward slashes. */
  readonly from: string;
  /** The path of a project file, or the name of a package or `node:` module. */
  readonly to: string;
  readonly isType: boolean;
  /** Whether `to` is started as a process or thread by its path. No rule restricts that. */
  readonly isStarted?: boolean;
}

const TEST_PATH_PATTERN = /\.test\.ts$|\/testing\/|\/testdata\//;
const CHECKER_ENTRY_POINT_PATTERN =
  /^checker\/(?:index|internal|linearizability|startup|transactions\/index)\.ts$/;
/** The only product code that may import the planted defects of the reference node. */
const ALLOWED_DEFECT_IMPORTERS = [
  'src/raft/defects',
  'src/sim/search',
  'src/plan',
  'src/experiments',
  'src/cli',
];

const isBelow = (file: string, path: string): boolean =>
  file === path || file.startsWith(`${path}/`);

export function findImportRuleForFile(file: string): ImportRule | undefined {
  return IMPORT_RULES.filter(({ path }) => isBelow(file, path)).toSorted(
    (a, b) => b.path.length - a.path.length,
  )[0];
}

/** Returns the reason why an import is forbidden. Test code and `src/dev` may import anything. */
export function findImportViolation({
  from,
  to,
  isType,
  isStarted,
}: ImportEdge): string | undefined {
  const rule = findImportRuleForFile(from);
  if (rule === undefined) return `${from} is in no layer`;
  if (isStarted === true || TEST_PATH_PATTERN.test(from) || isBelow(from, 'src/dev'))
    return undefined;
  if (rule.typesOnly === true && !isType) return `${from} imports more than types from ${to}`;
  if (!/\.(ts|mjs)$/.test(to)) {
    const isAllowed = rule.isCore !== true || rule.packages?.some((name) => isBelow(to, name));
    return isAllowed === true ? undefined : `${from} is a core and imports ${to}`;
  }
  if (TEST_PATH_PATTERN.test(to)) return `${from} imports the test code ${to}`;
  const imported = findImportRuleForFile(to);
  if (imported === undefined) return `${to} is in no layer`;
  if (imported === rule) return undefined;
  if (from.startsWith('src/') && layerIndex(to) < layerIndex(from)) {
    return `${from} imports upwards: ${to}`;
  }
  if (rule.isCore === true && imported.isCore !== true) {
    return `${from} is a core and imports ${to}`;
  }
  const isAllowed = isBelow(to, 'src/raft/defects')
    ? ALLOWED_DEFECT_IMPORTERS.some((path) => isBelow(from, path))
    : rule.imports === undefined || [rule.path, ...rule.imports].some((path) => isBelow(to, path));
  if (!isAllowed) return `${from} imports ${to}, which the rule for ${rule.path} forbids`;
  return imported.path === 'checker' && !CHECKER_ENTRY_POINT_PATTERN.test(to)
    ? `${from} imports ${to}, which is no entry point of the checker`
    : undefined;
}

/** Returns import cycles as `a -> b -> a`, at least one for each group of files that has any. */
export function findImportCycles(edges: readonly ImportEdge[]): string[] {
  // Starting a file loads nothing, and a file may refer to the type of its own exports.
  const imports = Map.groupBy(
    edges.filter(({ from, to, isStarted }) => isStarted !== true && from !== to),
    ({ from }) => from,
  );
  const visited = new Set<string>();
  const visit = (file: string, path: readonly string[]): string[] => {
    if (path.includes(file)) return [[...path.slice(path.indexOf(file)), file].join(' -> ')];
    if (visited.has(file)) return [];
    visited.add(file);
    return (imports.get(file) ?? []).flatMap(({ to }) => visit(to, [...path, file]));
  };
  return [...imports.keys()].flatMap((file) => visit(file, []));
}

/** Returns the cycles between the folders of a layer. A file beside those folders counts as a folder. */
export function findFolderCycles(edges: readonly ImportEdge[], layer: string): string[] {
  const folderOf = (file: string): string => file.slice(layer.length + 1).split('/')[0] ?? '';
  const inside = edges.filter(
    ({ from, to }) => isBelow(from, layer) && isBelow(to, layer) && !TEST_PATH_PATTERN.test(from),
  );
  const cycles = findImportCycles(
    inside.map((edge) => ({ ...edge, from: folderOf(edge.from), to: folderOf(edge.to) })),
  );
  return [...new Set(cycles)];
}

/** The cores outside `src/` count as the bottom layer; their own rules restrict them. */
function layerIndex(file: string): number {
  const [top, folder = ''] = file.split('/');
  return top === 'src' ? LAYERS.indexOf(folder) : LAYERS.length;
}

interface BannedCodePattern {
  readonly pattern: RegExp;
  readonly why: string;
}

const CORE_BANNED_PATTERNS: readonly BannedCodePattern[] = [
  { pattern: /\bDate\.now\(|\bnew Date\(|\bperformance\.now\(/, why: 'reads a clock' },
  { pattern: /\bMath\.random\(|\bcrypto\.(random|getRandom)/, why: 'draws global randomness' },
  { pattern: /\bset(Timeout|Interval|Immediate)\(/, why: 'starts a timer' },
  { pattern: /(?<!\.)\bprocess\./, why: 'accesses the process' },
];

const PROJECT_BANNED_PATTERNS: readonly BannedCodePattern[] = [
  { pattern: /@ts-(ignore|nocheck|expect-error)/, why: 'silences the compiler' },
  { pattern: /\bexport default\b/, why: 'has a default export' },
  { pattern: /\b(TODO|FIXME|XXX)\b/, why: 'marks unfinished work' },
  { pattern: /\.(skip|only|todo)\(/, why: 'leaves a test out' },
];

/** Returns the bans that a file violates. The bans for cores do not apply to comments. */
export function findBannedPatterns(file: string, source: string): string[] {
  const code = source.replaceAll(/\/\*[\s\S]*?\*\/|\/\/.*$/gm, '');
  const isCore = findImportRuleForFile(file)?.isCore === true && !TEST_PATH_PATTERN.test(file);
  return [
    ...(isCore ? CORE_BANNED_PATTERNS.filter(({ pattern }) => pattern.test(code)) : []),
    ...PROJECT_BANNED_PATTERNS.filter(({ pattern }) => pattern.test(source)),
  ].map(({ why }) => `${file} ${why}`);
}

const PROCESS_CONTROL_PATTERN =
  /\bprocess\.(?:stdout|stderr|exit\(|exitCode|emitWarning)|\bprocess\.(?:on|once|\w+Listener)\((?!'(?:exit|message)')|\bconsole\.\w+\(|\bstd(?:out|err)\b.*= process\b(?!\.)|'node:process'/;

/** Returns whether code prints, handles signals or exits, which only the owner of a process may do. */
export function controlsProcess(source: string): boolean {
  return PROCESS_CONTROL_PATTERN.test(source.replaceAll(/^\s*(?:\/\/|\/?\*).*$/gm, ''));
}

export function checkFileName(file: string): string | undefined {
  if (/(^|\/)(utils?|helpers?|common|misc)(\.|\/|$)/.test(file)) {
    return `${file} has a generic name: name it after its content`;
  }
  return /(^|\/)[a-z0-9-]+(\.[a-z0-9-]+)*\.(ts|mjs)$/.test(file)
    ? undefined
    : `${file} is not kebab-case`;
}
