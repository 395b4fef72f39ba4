import type { IsolationResult } from '../../../../checker/index.ts';
import { formatFieldName } from '../../../../checker/startup.ts';
import { measureSessionCoverage } from '../../../../checker/transactions/index.ts';
import { usageError } from '../../../lib/failure-message.ts';
import type { TransactionReadResult } from '../../histories/transactions.ts';

const SESSION_NAME_PATTERN = /sess|conn|client|thread|worker|user|^[sc]id$/i;

/**
 * Returns notes on the session order that an isolation check could not use.
 *
 * @throws UserError GONG-E632 if a session level holds although no transaction has a session, or
 *   although an ignored session spans several processes
 */
export function reviewSessions(
  name: string,
  { history, fields }: TransactionReadResult,
  { isolation, valid, levels }: IsolationResult,
): readonly string[] {
  const coverage = valid === false ? undefined : measureSessionCoverage(history, isolation, levels);
  if (coverage === undefined) return [];
  const { needsSessions, anonymous, lacksSessions } = coverage;
  const { ignored = [], suspects = {} } = fields ?? {};
  const candidate = suspects.process ?? ignored.find((field) => SESSION_NAME_PATTERN.test(field));
  const mapping = `pass --mapping FILE with ${JSON.stringify({ fields: { process: candidate ?? 'NAME' } })}`;
  if (needsSessions && valid === true && suspects.process !== undefined)
    throw usageError({
      code: 'GONG-E632',
      what: `${name}: the ignored field ${formatFieldName(suspects.process)} looks like the session`,
      why: `${isolation} depends on the order within each session, and one value of this field occurs in several processes`,
      fix: `to read the field, ${mapping}; if it has another meaning, use ${JSON.stringify({ ignore: [candidate] })}`,
    });
  if (anonymous === 0) {
    return needsSessions && candidate !== undefined
      ? [`if the field ${formatFieldName(candidate)} names the session, ${mapping}`]
      : [];
  }
  if (!lacksSessions || valid !== true)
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
