import type { Defect } from './defect.ts';

/** A configuration takes effect when it is committed instead of when it is appended. */
export const membersCountWhenCommitted: Defect = {
  name: 'members-count-when-committed',
  source: 'Raft §6; valkey#3926, etcd#7625',
  clientSees: 'an acknowledged write is lost after a membership change',
  breaks: 'safety',
  rules: { configurationInForce: (configurations, commitIndex) => configurations.at(commitIndex) },
};
