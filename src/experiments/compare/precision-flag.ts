import { usageError } from '../../lib/failure-message.ts';

/** Parses a percentage such as `5%` into a share such as 0.05. */
export function precisionFlag(text: string): number {
  const share = Number(/^(\d+(?:\.\d+)?)\s*%$/.exec(text)?.[1]) / 100;
  if (share >= 0.005 && share <= 0.5) return share;
  throw usageError({
    code: 'GONG-E345',
    what: `--precision ${text} is not a percentage from 0.5% to 50%`,
    why: 'the precision is the smallest relative difference that the comparison must detect',
    fix: 'for example --precision 5%',
  });
}
