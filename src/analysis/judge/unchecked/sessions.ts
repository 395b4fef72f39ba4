import type { IsolationResult } from '../../../../checker/index.ts';
import { formatFieldName, includesIsolation } from '../../../../checker/startup.ts';
import { COMMITTED, NO_PROCESS } from '../../../../checker/transactions/index.ts';
import { usageError } from '../../../lib/failure-message.ts';
import type { TransactionReadResult } from '../../histories/transactions.ts';

const SESSION_NAME_PATTERN = /sess|conn|client|thread|worker|user|^[sc]id$/i;

/**
 * Returns notes on the session order that an isolation check could not use.
 *
 * @throws UserError GONG-E632 if a session level holds although no transaction has a session
 */
export function reviewSessions(
  name: string,
  { history, fields }: TransactionReadResult,
  { isolation, valid, levels }: IsolationResult,
): readonly string[] {
  // Real-time order includes the order within each session.
  if (valid === false || levels['strict-serializable'] === true) return [];
  if (includesIsolation(isolation, 'strong-snapshot-isolation')) return [];
  let [committed, anonymous] = [0, 0];
  for (let row = 0; row < history.size; row++) {
    if (history.outcome[row] !== COMMITTED) continue;
    committed++;
    if (history.process[row] === NO_PROCESS) anonymous++;
  }
  const { ignored = [] } = fields ?? {};
  const candidate = ignored.find((field) => SESSION_NAME_PATTERN.test(field));
  const mapping = `pass --mapping FILE with ${JSON.stringify({ fields: { process: candidate ?? 'NAME' } })}`;
  const needsSessions = includesIsolation(isolation, 'strong-session-read-committed');
  if (anonymous === 0 || committed < 2) {
    return needsSessions && candidate !== undefined
      ? [`if the field ${formatFieldName(candidate)} names the session, ${mapping}`]
      : [];
  }
  if (!needsSessions || anonymous < committed || valid !== true)
    return [
      `transactions without a process (${anonymous}) belong to no session, so no session order applies to them`,
    ];
  const others =
    ignored.length === 0
      ? ''
      : `; ignored fields: ${ignored.slice(0, 20).map(formatFieldName).join(', ')}`;
  throw usageError({
    code: 'GONG-E632',
    what: `${name} does not record the sessions of its transactions`,
    why: `${isolation} depends on the order within each session, and no transaction has a process${others}`,
    fix: `to name the session field, ${mapping}; or pass a level without sessions, such as --isolation serializable`,
  });
}
