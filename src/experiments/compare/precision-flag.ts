import { usageError } from '../../lib/failure-message.ts';

/** `5%`. @returns a share: 0.05. @throws UserError (`usage`, GONG-E345) */
export function precisionFlag(text: string): number {
  const share = Number(/^(\d+(?:\.\d+)?)\s*%$/.exec(text)?.[1]) / 100;
  if (share >= 0.005 && share <= 0.5) return share;
  throw usageError({
    code: 'GONG-E345',
    what: `--precision ${text} is no share from 0.5% to 50%`,
    why: 'it is the difference that is still to be told from none',
    fix: 'for example --precision 5%',
  });
}
