import type { Defect } from './defect.ts';

/** A leader steps down after a twentieth of the election timeout without a quorum. */
export const stepsDownAtOnce: Defect = {
  name: 'steps-down-at-once',
  source: 'thesis §6.2; blog.cloudflare.com/a-byzantine-failure-in-the-real-world',
  clientSees: 'elections repeat, and requests fail between them',
  breaks: 'liveness',
  rules: {
    mustStepDown: ({ nowNs, quorumHeardNs, electionTimeoutNsMin }) =>
      nowNs - quorumHeardNs >= electionTimeoutNsMin / 20,
  },
};
