import type { EncodedWrite } from '../../contracts/batch.ts';
import type { Json } from '../../../checker/index.ts';
import { toListResult } from '../../contracts/damaged-results.ts';
import type { RangeBounds, RangeRow } from '../../contracts/transaction-steps.ts';
import { parseStoredValue } from '../responses.ts';
import { type QueryFunction, KV_TABLE_NAME, type SqlDriverAndDialect } from './wire.ts';

const INSERT_SQL = `INSERT INTO ${KV_TABLE_NAME} (k, v) VALUES (?, ?)`;
/** Ends the range of a scan. Collations agree on the order of digits, but not on what follows '9'. */
const LAST_KEY_NUMBER = '9'.repeat(32);

/**
 * Gong's table as a key-value store. One statement decides the result of each method; null stands
 * for an absent key.
 */
export class Table {
  readonly #wire: SqlDriverAndDialect;
  readonly #query: QueryFunction;

  constructor(wire: SqlDriverAndDialect, query: QueryFunction) {
    this.#wire = wire;
    this.#query = query;
  }

  /** @param clause - SQL that follows the table's name */
  async read(key: string, clause?: string): Promise<Json> {
    return parseStoredValue((await this.#readValueText(key, clause)) ?? 'null');
  }

  /**
   * Reads up to `count` values from `firstKey` on, of the keys that differ from it only in their
   * final number.
   *
   * The range may contain other keys, for example if the collation ignores punctuation. They are
   * dropped here, because a filter in SQL would spoil the estimate that makes a planner use the index.
   */
  async scan(firstKey: string, count: number, clause?: string): Promise<readonly Json[]> {
    const stem = firstKey.replace(/\d+$/, '');
    const isScanned = (key: string): boolean =>
      key.startsWith(stem) && /^\d*$/.test(key.slice(stem.length));
    const sql = `SELECT k, v FROM ${formatSource(clause)} WHERE k >= ? AND k <= ? ORDER BY k`;
    for (let limit = count; ; limit *= 2) {
      const { rows } = await this.#query(`${sql} LIMIT ${limit}`, [
        firstKey,
        stem + LAST_KEY_NUMBER,
      ]);
      const scanned = rows.filter(([key]) => isScanned(String(key)));
      if (scanned.length >= count || rows.length < limit)
        return scanned.slice(0, count).map(([, value]) => parseStoredValue(String(value)));
    }
  }

  async readList(key: string): Promise<Json> {
    return parseList((await this.#readValueText(key)) ?? '');
  }

  async readRange(bounds: RangeBounds, isList: boolean): Promise<readonly RangeRow[]> {
    const sql = `SELECT k, v FROM ${KV_TABLE_NAME} WHERE k >= ? AND k < ?`;
    const { rows } = await this.#query(sql, bounds);
    const parse = isList ? parseList : parseStoredValue;
    return rows.map(([key, value]) => [String(key), parse(String(value))]);
  }

  async append(key: string, element: Json): Promise<void> {
    await this.#query(`${INSERT_SQL} ${this.#wire.appendClause}`, [
      key,
      `,${JSON.stringify(element)}`,
    ]);
  }

  async write(key: string, value: Json): Promise<void> {
    if (value === null) await this.#query(`DELETE FROM ${KV_TABLE_NAME} WHERE k = ?`, [key]);
    else
      await this.#query(`${INSERT_SQL} ${this.#wire.replaceClause}`, [key, JSON.stringify(value)]);
  }

  /** The keys are usually new, and a plain INSERT is faster. Not for use inside a transaction. */
  async writeBatch(writes: readonly EncodedWrite[]): Promise<void> {
    const sql = INSERT_SQL + ', (?, ?)'.repeat(writes.length - 1);
    const parameters: string[] = [];
    for (const { key, value } of writes) parameters.push(key, value);
    if (!(await this.#insert(sql, parameters)))
      await this.#query(`${sql} ${this.#wire.replaceClause}`, parameters);
  }

  /** Resolves to whether the key held `from`. Not for use inside a transaction. */
  async compareAndSet(key: string, from: Json, to: Json): Promise<boolean> {
    if (from === null)
      return to === null
        ? (await this.read(key)) === null
        : this.#insert(INSERT_SQL, [key, JSON.stringify(to)]);
    const expected = [key, JSON.stringify(from)];
    const { matched } = await (to === null
      ? this.#query(`DELETE FROM ${KV_TABLE_NAME} WHERE k = ? AND v = ?`, expected)
      : this.#query(`UPDATE ${KV_TABLE_NAME} SET v = ? WHERE k = ? AND v = ?`, [
          JSON.stringify(to),
          ...expected,
        ]));
    return matched > 0;
  }

  /** Resolves to false if a key exists. */
  async #insert(sql: string, parameters: readonly string[]): Promise<boolean> {
    try {
      await this.#query(sql, parameters);
      return true;
    } catch (error) {
      if (this.#wire.classifyError(error)?.kind === 'duplicate') return false;
      throw error;
    }
  }

  async #readValueText(key: string, clause?: string): Promise<string | undefined> {
    return (await this.#query(`SELECT v FROM ${formatSource(clause)} WHERE k = ?`, [key])).value;
  }
}

/** A list is stored with a comma before each element. */
function parseList(text: string): Json {
  return toListResult(parseStoredValue(`[${text.replace(/^,/, '')}]`));
}

function formatSource(clause: string | undefined): string {
  return clause === undefined ? KV_TABLE_NAME : `${KV_TABLE_NAME} ${clause}`;
}
