import { stringify } from 'csv-stringify/sync';
import { writeChunksAtomically } from '../results/atomic-file.ts';
import type {
  ReportedCorruptRead,
  ReportedStaleRead,
  StalenessReport,
} from '../analysis/staleness/report.ts';
import { jsonCsvCell, escapeSpreadsheetFormula } from './csv-cells.ts';
import type { ReportFileWriter } from './format.ts';
import { shouldMeasureStaleness, cachedRunStaleness } from './run-staleness.ts';

/** The columns of `stale.csv`. Times are nanoseconds since the run started; lines count from 1. */
const COLUMNS = [
  'line',
  // `stale`, or the reason why the value is corrupt: never-written, written-later or write-failed.
  'what',
  'at_ns',
  'late_ns',
  'versions_behind',
  'process',
  'node',
  // The role and the term of the node, as the diagnoses see them.
  'role',
  'term',
  'read_mode',
  // The faults that were active during the read, separated by spaces.
  'faults',
  'key',
  // Values are JSON, as in the history.
  'value',
  'newer_value',
  // The lines of the newer write, and of the operation that proves it.
  'newer_line',
  'proof_line',
  // The session guarantees that the read violated, separated by spaces.
  'broke',
] as const;

const ROWS_PER_CHUNK = 1_000;

export const staleCsv: ReportFileWriter = {
  name: 'stale.csv',
  // With a disk limit, files that can be generated later are skipped.
  shouldWrite: (record, { opsCsvHistoryBytesMax }) =>
    opsCsvHistoryBytesMax > 0 && shouldMeasureStaleness(record),
  async write(path, record) {
    const { staleness, problem } = await cachedRunStaleness(record);
    await writeStaleCsv(path, staleness, record.manifest?.plantedBug);
    return problem;
  },
};

/** Writes one row for each stale or corrupt read. @throws UserError GONG-E041 */
export async function writeStaleCsv(
  path: string,
  staleness:
    | (Pick<StalenessReport, 'corrupt'> & { readonly stale: Iterable<ReportedStaleRead> })
    | undefined,
  plantedBug?: string,
): Promise<void> {
  const [title, mark] =
    plantedBug === undefined ? [[], []] : [['planted_bug'], [escapeSpreadsheetFormula(plantedBug)]];
  // oxlint-disable-next-line require-await -- the writer requires an async iterable
  async function* generateCsvChunks(): AsyncGenerator<string> {
    let rows: unknown[][] = [[...COLUMNS, ...title]];
    for (const reads of [staleness?.stale ?? [], staleness?.corrupt ?? []]) {
      for (const read of reads) {
        if (rows.push([...buildReadRow(read), ...mark]) < ROWS_PER_CHUNK) continue;
        yield stringify(rows);
        rows = [];
      }
    }
    yield stringify(rows);
  }
  await writeChunksAtomically(path, generateCsvChunks());
}

function buildReadRow(
  read: ReportedStaleRead | ReportedCorruptRead,
): readonly (string | number | null)[] {
  const stale = 'why' in read ? undefined : read;
  return [
    read.line,
    'why' in read ? read.why : 'stale',
    read.atNs,
    stale?.lateNs ?? null,
    stale?.versionsBehind ?? null,
    escapeSpreadsheetFormula(read.process),
    escapeSpreadsheetFormula(read.node),
    escapeSpreadsheetFormula(read.role),
    read.term,
    escapeSpreadsheetFormula(read.readMode),
    escapeSpreadsheetFormula(read.faults.join(' ')),
    escapeSpreadsheetFormula(read.key),
    jsonCsvCell(read.value),
    stale === undefined ? null : jsonCsvCell(stale.newerValue),
    stale?.newerLine ?? null,
    stale?.proofLine ?? null,
    stale?.broke.join(' ') ?? null,
  ];
}
