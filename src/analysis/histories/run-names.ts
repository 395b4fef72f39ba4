/** The names of a run's history file in order of preference: Gong's, then Jepsen's. */
const RUN_HISTORY_FILE_NAMES = ['history.jsonl', 'history.edn', 'history.txt', 'jepsen.log'];
const ETCD_OPERATIONS_FILE_NAME = 'operations.json';
/** Directories that hold partial histories: one per key in Jepsen, one per failure in Gong. */
const PARTIAL_HISTORY_DIR_PATTERN = /(?:^|\/)(?:independent|failure)\//;
const DERIVED_RESULT_FILE_NAMES = ['ops.csv', 'summary.csv', 'stale.csv', 'cluster.jsonl'];
const HISTORY_EXTENSION_PATTERN = /\.(?:jsonl|ndjson|json|edn|csv|tsv|txt|log)(?:\.gz|\.zst)?$/i;
/** Matches the metadata files that macOS adds to archives. */
const MACOS_METADATA_PATTERN = /(?:^|\/)(?:__MACOSX\/|\._)/;

/** The histories among the files of a directory or archive, as `/`-separated paths. */
export interface DiscoveredHistoryPaths {
  /** Each run's history file; for an etcd robustness report, its directory (`.`: the root). */
  readonly runs: readonly string[];
  /** Files outside run directories whose names suggest a history. */
  readonly standalone: readonly string[];
}

function withCompressedNames(names: readonly string[]): readonly string[] {
  return names.flatMap((name) => [name, `${name}.gz`, `${name}.zst`]);
}

export function selectHistoryFile(names: readonly string[]): string | undefined {
  return withCompressedNames(RUN_HISTORY_FILE_NAMES)
    .map((known) =>
      names.includes(known) ? known : names.find((name) => name.toLowerCase() === known),
    )
    .find((name) => name !== undefined);
}

export function mayBeHistory(path: string): boolean {
  return HISTORY_EXTENSION_PATTERN.test(path) && !MACOS_METADATA_PATTERN.test(path);
}

/** Returns the directory of the etcd robustness report that a client's file belongs to. */
export function findEtcdReportDirectory(path: string): string | undefined {
  const found = /^(?:(.*)\/)?client-\d+\/operations\.json$/.exec(path);
  return found === null ? undefined : (found[1] ?? '.');
}

/** Finds histories by file name alone. */
export function findHistoriesByName(files: readonly string[]): DiscoveredHistoryPaths {
  const candidates = files.filter(
    (path) => mayBeHistory(path) && !PARTIAL_HISTORY_DIR_PATTERN.test(path),
  );
  const runFiles = withCompressedNames([...DERIVED_RESULT_FILE_NAMES, ...RUN_HISTORY_FILE_NAMES]);
  const runs = new Set<string>();
  const standalone: string[] = [];
  for (const [directory, paths] of Map.groupBy(candidates, (path) => splitPath(path)[0])) {
    const names = paths.map((path) => splitPath(path)[1]);
    const prefix = directory === '.' ? '' : `${directory}/`;
    const history = selectHistoryFile(names);
    if (history !== undefined) runs.add(prefix + history);
    const report = findEtcdReportDirectory(`${prefix}${ETCD_OPERATIONS_FILE_NAME}`);
    if (report !== undefined) {
      if (names.includes(ETCD_OPERATIONS_FILE_NAME)) runs.add(report);
      continue;
    }
    for (const name of names) {
      const isRunFile = history !== undefined && runFiles.includes(name.toLowerCase());
      if (!isRunFile) standalone.push(prefix + name);
    }
  }
  return { runs: [...runs], standalone };
}

/** Splits a path into its directory (`.` for the root) and file name. */
export function splitPath(path: string): readonly [directory: string, name: string] {
  const slash = path.lastIndexOf('/');
  return slash < 0 ? ['.', path] : [path.slice(0, slash), path.slice(slash + 1)];
}
