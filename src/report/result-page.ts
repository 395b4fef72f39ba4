import type { VerdictSeverity } from './browser/chart-data.ts';
import type { KeyFigure } from './browser/data.ts';
import type { SafeHtml } from './html/html.ts';

/** A string is escaped. Only HTML shows `SafeHtml`, and `undefined` renders nothing. */
export type Markup = SafeHtml | string | undefined;

/**
 * The content of any result other than a run. `html/result-page.ts` renders it as HTML, and
 * `text/result-page.ts` as text and Markdown. Each renderer escapes all strings.
 */
export interface ResultPage {
  readonly headline: string;
  /** The colour and symbol of the headline. A page without a verdict has none. */
  readonly tone?: VerdictSeverity;
  /** The main statement, directly below the headline. */
  readonly summary?: Markup;
  /** Tiles, which only HTML shows. */
  readonly figures?: readonly KeyFigure[];
  /** Lines in small print that describe the setup. */
  readonly facts?: readonly Markup[];
  /** The evidence of the headline. Only HTML shows it, before the links to the sections. */
  readonly lead?: readonly Block[] | undefined;
  /** A section without content is omitted. */
  readonly sections: readonly PageSection[];
}

export interface PageSection {
  /** Not `data`, which the script of the page takes for the data of a run. */
  readonly id: string;
  readonly title: string;
  readonly content: readonly Block[];
}

/** A string is a paragraph. A list or a table without entries is omitted. */
export type Block =
  | Markup
  | TableBlock
  /** Divides a section. */
  | { readonly type: 'heading'; readonly title: string }
  | { readonly type: 'list'; readonly items: readonly Cell[]; readonly markdownMax?: number }
  | { readonly type: 'notes'; readonly notes: readonly Note[]; readonly labelWidth: number }
  | { readonly type: 'command'; readonly command: string | readonly string[] }
  | (Box & { readonly type: 'finding'; readonly content: readonly Block[] })
  /** The reasons for the exit code. They come last in a terminal, and first in Markdown. */
  | (Box & { readonly type: 'outcome'; readonly items: readonly string[] });

interface Box {
  readonly tone: VerdictSeverity;
  readonly title: string;
}

/** A label and its statements. A terminal aligns the statements, one on each line. */
export type Note = readonly [label: string, ...statements: Cell[]];

export type Cell = TableCell | Markup;

export interface TableCell {
  readonly content: Markup;
  /** Replaces `content` in text and Markdown, for example a link by its path. */
  readonly text?: string;
  readonly tone?: VerdictSeverity | undefined;
  /** The value by which a sortable table orders the cell. The default is its text. */
  readonly sortValue?: number | undefined;
}

export interface TableColumn {
  readonly title: string;
  /** Numbers are aligned to the right, and wrap only with an interval. */
  readonly isNumeric?: boolean;
  readonly isHtmlOnly?: boolean;
}

export interface ResultTable {
  /** The accessible name, which must be unique on the page. */
  readonly label: string;
  readonly columns: readonly TableColumn[];
  /** The first cell of each row is its header. */
  readonly rows: readonly (readonly Cell[])[];
  readonly isSortable?: boolean;
  /** On a narrow screen, each row becomes a list, so that no figure is out of sight. */
  readonly isStacked?: boolean;
  /** Limits the rows in Markdown, because GitHub limits the size of a job summary. */
  readonly markdownMax?: number;
}

export type TableBlock = ResultTable & { readonly type: 'table' };

/** Returns a table that has names in its first column, and numbers in all others. */
export function figureTable(
  label: string,
  header: readonly string[],
  rows: ResultTable['rows'],
): TableBlock {
  const columns = header.map((title, i) => ({ title, isNumeric: i > 0 }));
  return { type: 'table', label, columns, rows };
}

export function toTableCell(cell: Cell): TableCell {
  return typeof cell === 'object' && 'content' in cell ? cell : { content: cell };
}
