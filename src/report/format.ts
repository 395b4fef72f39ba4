import type { Json } from '../../checker/index.ts';
import type { LoadedRunDirectory } from './record.ts';

export interface ReportOptions {
  /** The largest history for which `ops.csv` is written; Infinity for no limit. */
  readonly opsCsvHistoryBytesMax: number;
  /** Whether to write `report.html`. Default: true. */
  readonly html?: boolean;
  /** The default of each option in `manifest.json`, so that the page can show changes. */
  readonly defaultSettings?: Readonly<Record<string, Json>>;
}

/** A report file derived from a run directory. Its bytes do not depend on the location. */
export interface ReportFileWriter {
  readonly name: string;
  /** Returns whether the file should be written. Without this method, it always is. */
  shouldWrite?(record: LoadedRunDirectory, options: ReportOptions): boolean;
  /** Returns the reason if the file is incomplete. @throws UserError GONG-E041 */
  write(path: string, record: LoadedRunDirectory, options: ReportOptions): Promise<string | void>;
}
