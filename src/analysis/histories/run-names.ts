/** The names of a run's history file in order of preference: Gong's, then Jepsen's. */
const RUN_HISTORY_FILE_NAMES = ['history.jsonl', 'history.edn', 'history.txt', 'jepsen.log'];
const COMPRESSION_SUFFIXES = ['', '.gz', '.zst'];
const OPERATIONS_FILE_NAME = 'operations.json';
/** Directories that hold partial histories: one per key in Jepsen, one per failure in Gong. */
const PARTIAL_HISTORY_DIRECTORIES = /(?:^|\/)(?:independent|failure)\//;
const DERIVED_FILES = ['ops.csv', 'summary.csv', 'stale.csv', 'cluster.jsonl'];
const HISTORY_EXTENSIONS = /\.(?:jsonl|ndjson|json|edn|csv|tsv|txt|log)(?:\.gz|\.zst)?$/i;
/** Matches the metadata files that macOS adds to archives. */
const MACOS_METADATA = /(?:^|\/)(?:__MACOSX\/|\._)/;

/** The histories among the files of a directory or archive, as `/`-separated paths. */
export interface HistoryPaths {
  /**
   * The history file of each run; for an etcd robustness report, its directory (`.` for the root).
   */
  readonly runs: readonly string[];
  /** Files outside run directories whose names suggest a history. */
  readonly standalone: readonly string[];
}

export function selectHistoryFile(names: readonly string[]): string | undefined {
  return RUN_HISTORY_FILE_NAMES.flatMap((name) =>
    COMPRESSION_SUFFIXES.map((ending) => name + ending),
  )
    .map((known) =>
      names.includes(known) ? known : names.find((name) => name.toLowerCase() === known),
    )
    .find((name) => name !== undefined);
}

export function mayBeHistory(path: string): boolean {
  return HISTORY_EXTENSIONS.test(path) && !MACOS_METADATA.test(path);
}

/** Returns the directory of the etcd robustness report that a client's file belongs to. */
export function findEtcdReportDirectory(path: string): string | undefined {
  const found = /^(?:(.*)\/)?client-\d+\/operations\.json$/.exec(path);
  return found === null ? undefined : (found[1] ?? '.');
}

/** Finds histories by file name alone. */
export function findHistoriesByName(files: readonly string[]): HistoryPaths {
  const directories = new Map<string, string[]>();
  for (const file of files.filter(
    (path) => mayBeHistory(path) && !PARTIAL_HISTORY_DIRECTORIES.test(path),
  )) {
    const [directory, name] = splitPath(file);
    const names = directories.get(directory);
    if (names === undefined) directories.set(directory, [name]);
    else names.push(name);
  }
  const runs = new Set<string>();
  const standalone: string[] = [];
  for (const [directory, names] of directories) {
    const prefix = directory === '.' ? '' : `${directory}/`;
    const history = selectHistoryFile(names);
    if (history !== undefined) runs.add(prefix + history);
    const report = findEtcdReportDirectory(`${prefix}${OPERATIONS_FILE_NAME}`);
    if (report !== undefined) {
      if (names.includes(OPERATIONS_FILE_NAME)) runs.add(report);
      continue;
    }
    const known = history === undefined ? [] : [...DERIVED_FILES, ...RUN_HISTORY_FILE_NAMES];
    standalone.push(
      ...names
        .filter(
          (name) =>
            !known.some((its) =>
              COMPRESSION_SUFFIXES.some((ending) => name.toLowerCase() === its + ending),
            ),
        )
        .map((name) => prefix + name),
    );
  }
  return { runs: [...runs], standalone };
}

/** Splits a path into its directory (`.` for the root) and file name. */
export function splitPath(path: string): readonly [directory: string, name: string] {
  const slash = path.lastIndexOf('/');
  return slash < 0 ? ['.', path] : [path.slice(0, slash), path.slice(slash + 1)];
}
