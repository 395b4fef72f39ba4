import { isErrorFieldSet } from '../entry-fields.ts';
import { OUTCOME_WORD_LENGTH_MAX } from '../event-type-aliases.ts';
import { SUCCESS_FLAG_FIELDS, type FieldName } from '../field-names.ts';
import { CAS_ARGUMENT_FIELDS } from '../fields/joiner.ts';
import type { FieldLedger } from '../fields/ledger.ts';
import { guessFieldRole } from '../fields/roles.ts';
import { SkippableValues } from '../fields/skippable-values.ts';
import type { OperationInterpreter } from '../operations.ts';
import { parseBoolean } from './booleans.ts';
import { parseNameCell } from './cells.ts';
import { JSON_VALUED_FIELDS, type TableLayout } from './csv-reader.ts';
import type { RowCellLocator } from './row-cells.ts';
import { columnName } from './table-shape.ts';

interface WatchedColumn {
  readonly index: number;
  /** Whether only a word such as `timeout` can matter, because the name suggests no meaning. */
  readonly needsWord: boolean;
  readonly skippable: SkippableValues;
}

/** Decides whether the fast path may skip the cells of a row that it does not read itself. */
export class SideColumns {
  readonly #cells: RowCellLocator;
  readonly #ledger: FieldLedger;
  /** The columns that the general reader has yet to see a value in. */
  #unseen: readonly { readonly index: number; readonly name: string }[];
  readonly #columns: TableLayout['columns'];
  readonly #ifStated: readonly WatchedColumn[];
  readonly #ifAssumed: readonly WatchedColumn[];

  constructor(
    { columns, headings }: TableLayout,
    cells: RowCellLocator,
    operations: OperationInterpreter,
  ) {
    this.#cells = cells;
    this.#columns = columns;
    this.#ledger = operations.ledger;
    this.#unseen = headings.map((heading, index) => ({ index, name: columnName(heading, index) }));
    const watch = (isOutcomeStated: boolean): readonly WatchedColumn[] =>
      this.#unseen.flatMap(({ index, name }) => {
        const field = columns[index];
        const isIgnored = field === undefined || CAS_ARGUMENT_FIELDS.includes(field);
        const needsWord = isIgnored && guessFieldRole(name) === undefined;
        const canSkip = isIgnored
          ? (text: string) => operations.ledger.canSkipValue(name, text, isOutcomeStated)
          : createSuccessTest(field, operations);
        if (canSkip === undefined || (isOutcomeStated && (needsWord || field === 'error')))
          return [];
        const skippable = new SkippableValues((cell) => {
          const text = parseNameCell(cell);
          return text === undefined || canSkip(text);
        });
        return [{ index, needsWord, skippable }];
      });
    this.#ifStated = watch(true);
    this.#ifAssumed = watch(false);
  }

  /** Whether the row has the first value of a column, which the general reader must account for. */
  hasFirstValue(bytes: Uint8Array): boolean {
    const { begins, ends } = this.#cells;
    for (const { index } of this.#unseen) {
      const begin = begins[index] as number;
      const end = ends[index] as number;
      if (begin === end) continue;
      const isNullAValue = JSON_VALUED_FIELDS.some((field) => field === this.#columns[index]);
      if (!isNullAValue && NULL_CELLS.has(bytes, begin, end)) continue;
      this.#unseen = this.#unseen.filter((column) =>
        FLAG_FIELDS.has(this.#columns[column.index])
          ? !this.#ledger.isUsed(column.name)
          : !this.#ledger.has(column.name),
      );
      return true;
    }
    return false;
  }

  /** Whether a cell may contradict the success of the row's operation. */
  mayDenySuccess(bytes: Uint8Array, isOutcomeStated: boolean): boolean {
    const { begins, ends } = this.#cells;
    const watched = isOutcomeStated ? this.#ifStated : this.#ifAssumed;
    for (const { index, needsWord, skippable } of watched) {
      const begin = begins[index] as number;
      const end = ends[index] as number;
      if (begin === end || (needsWord && !mayBeWord(bytes, begin, end))) continue;
      if (!skippable.has(bytes, begin, end)) return true;
    }
    return false;
  }
}

/** The general reader may ignore one value of a flag and use the next. */
const FLAG_FIELDS = new Set<FieldName | undefined>([
  'found',
  'absent',
  ...SUCCESS_FLAG_FIELDS.map(([field]) => field),
]);
const NULL_CELLS = new SkippableValues((cell) => parseNameCell(cell) === undefined);

/** Returns a test for the cells that agree with a success; undefined if the field has no outcome. */
function createSuccessTest(
  field: FieldName,
  operations: OperationInterpreter,
): ((text: string) => boolean) | undefined {
  if (field === 'outcome') return (type) => operations.translateNames({ type })['type'] === 'ok';
  if (field === 'error') return (text) => !isErrorFieldSet(text);
  const flag = SUCCESS_FLAG_FIELDS.find(([name]) => name === field);
  return flag && ((text) => parseBoolean(text) === !flag[1]);
}

function mayBeWord(bytes: Uint8Array, begin: number, end: number): boolean {
  if (end - begin > OUTCOME_WORD_LENGTH_MAX) return false;
  for (let at = end - 1; at >= begin; at--)
    if (((bytes[at] as number) - 0x30) >>> 0 <= 9) return false;
  return true;
}
