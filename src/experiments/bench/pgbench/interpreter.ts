/** Runs compiled pgbench scripts for one client. */
import type {
  QueryMode,
  StatementResult,
  StatementSender,
} from '../../../contracts/sql-session.ts';
import { assertNever } from '../../../lib/assert.ts';
import type { Step } from './compile.ts';
import type { Scope } from './expression.ts';
import { EvaluationError, isTrue, toDouble } from './values.ts';

/** The state of one client, which lasts from one pass through a script to the next. */
export interface ScriptClient extends Scope {
  readonly slots: ReadonlyMap<string, number>;
  readonly queryMode: QueryMode;
  /** Lets other work run even if `ns` is not positive. */
  readonly sleep: (ns: number) => Promise<void>;
}

/**
 * Performs one pass through a script, which pgbench calls a transaction.
 *
 * @throws the error of a statement, or an error of the script itself
 */
export async function runScript(
  steps: readonly Step[],
  client: ScriptClient,
  sender: StatementSender,
): Promise<void> {
  const { variables, queryMode: mode } = client;
  let hasSent = false;
  let position = 0;
  for (let step = steps[0]; step !== undefined; step = steps[position]) {
    position++;
    try {
      switch (step.type) {
        case 'set':
          variables[step.slot] = step.value(client);
          break;
        case 'branch':
          if (!isTrue(step.condition(client))) position = step.target;
          break;
        case 'sleep':
          await client.sleep(Math.trunc(toDouble(step.amount(client) ?? 0)) * step.unitNs);
          break;
        case 'sql': {
          const { statement, gsetPrefix } = step;
          const results = await sender.send({
            text: mode === 'simple' ? statement.interpolate(variables) : statement.parameterized,
            mode,
            parameters: mode === 'simple' ? undefined : statement.bind(variables),
            wantsResults: gsetPrefix !== undefined,
          });
          hasSent = true;
          if (gsetPrefix !== undefined) storeRow(results, gsetPrefix, client);
          break;
        }
        default:
          assertNever(step);
      }
    } catch (error) {
      if (!(error instanceof EvaluationError)) throw error;
      throw new Error(`${error.message} (${step.label})`, { cause: error });
    }
  }
  if (sender.isInTransaction) throw new Error('the script ends in an open transaction');
  // Passes without I/O would starve the timers that end the measurement.
  if (!hasSent) await client.sleep(0);
}

/** As in pgbench, NULL becomes the empty text. */
function storeRow(
  results: readonly StatementResult[],
  prefix: string,
  { slots, variables }: ScriptClient,
): void {
  // MySQL's CALL sends a status after its rows.
  const { columns = [], rows = [] } = results.findLast((one) => one.columns.length > 0) ?? {};
  const [row] = rows;
  if (row === undefined || rows.length > 1)
    throw new EvaluationError(`\\gset got ${row === undefined ? 'no row' : 'several rows'}`);
  for (const [index, column] of columns.entries()) {
    const slot = slots.get(prefix + column);
    if (slot !== undefined) variables[slot] = row[index] ?? '';
  }
}
