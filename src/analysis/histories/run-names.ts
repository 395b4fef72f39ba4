/** Files that hold the history of a run, best first: Gong's own, then those that Jepsen writes. */
const RUN_FILES = ['history.jsonl', 'history.edn', 'history.txt', 'jepsen.log'];
const PACKED = ['', '.gz', '.zst'];
const OPERATIONS = 'operations.json';
/** Folders with parts of a history: Jepsen writes one for each key, Gong one for a failure. */
const PARTS = /(?:^|\/)(?:independent|failure)\//;
/** Files that Gong derives from the history. */
const DERIVED = ['ops.csv', 'summary.csv', 'stale.csv', 'cluster.jsonl'];
const LOOSE = /\.(?:jsonl|ndjson|json|edn|csv|tsv|txt|log)(?:\.gz|\.zst)?$/i;
/** macOS adds these files to archives. */
const OF_FINDER = /(?:^|\/)(?:__MACOSX\/|\._)/;

/** Histories among the files of a directory or an archive. Paths use `/`. */
export interface Histories {
  /**
   * The history of each run. For a report of etcd's robustness tests: its directory, `.` for the
   * outermost.
   */
  readonly runs: readonly string[];
  /** Files outside of runs whose names fit a history. */
  readonly loose: readonly string[];
}

/**
 * The file that holds the history of a run.
 *
 * @param names - the files in the directory of the run
 */
export function historyAmong(names: readonly string[]): string | undefined {
  return RUN_FILES.flatMap((name) => PACKED.map((ending) => name + ending))
    .map((known) =>
      names.includes(known) ? known : names.find((name) => name.toLowerCase() === known),
    )
    .find((name) => name !== undefined);
}

/** Whether a file of this name may be a history. */
export function mayBeHistory(path: string): boolean {
  return LOOSE.test(path) && !OF_FINDER.test(path);
}

/** For the file of one client in a report of etcd's robustness tests: the directory of the report. */
export function reportOf(path: string): string | undefined {
  const found = /^(?:(.*)\/)?client-\d+\/operations\.json$/.exec(path);
  return found === null ? undefined : (found[1] ?? '.');
}

/** Finds histories by the names of files alone. */
export function historiesAmong(files: readonly string[]): Histories {
  const directories = new Map<string, string[]>();
  for (const file of files.filter((path) => mayBeHistory(path) && !PARTS.test(path))) {
    const [directory, name] = splitPath(file);
    const names = directories.get(directory);
    if (names === undefined) directories.set(directory, [name]);
    else names.push(name);
  }
  const runs = new Set<string>();
  const loose: string[] = [];
  for (const [directory, names] of directories) {
    const prefix = directory === '.' ? '' : `${directory}/`;
    const history = historyAmong(names);
    if (history !== undefined) runs.add(prefix + history);
    const report = reportOf(`${prefix}${OPERATIONS}`);
    if (report !== undefined) {
      if (names.includes(OPERATIONS)) runs.add(report);
      continue;
    }
    const known = history === undefined ? [] : [...DERIVED, ...RUN_FILES];
    loose.push(
      ...names
        .filter(
          (name) =>
            !known.some((its) => PACKED.some((ending) => name.toLowerCase() === its + ending)),
        )
        .map((name) => prefix + name),
    );
  }
  return { runs: [...runs], loose };
}

/** @returns the directory (`.` for the outermost) and the name of the file */
export function splitPath(path: string): readonly [directory: string, name: string] {
  const slash = path.lastIndexOf('/');
  return slash < 0 ? ['.', path] : [path.slice(0, slash), path.slice(slash + 1)];
}
