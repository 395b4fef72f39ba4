import { DecodeError } from '../../lib/bytes.ts';
import { decodeConfiguration } from '../core/configuration-codec.ts';
import type { Entry, Message } from '../core/types.ts';
import { decodeTimestampedCommand } from '../kv/stamped-command.ts';

/**
 * The highest term or index accepted from a peer. No real cluster reaches it, and higher values
 * would leave no room to increment.
 */
export const TERM_OR_INDEX_MAX: number = 2 ** 52;

/**
 * Rejects messages that decode but are semantically invalid. Log entries are applied again after
 * every restart, so an entry that cannot be applied must never be stored.
 *
 * Raft does not tolerate Byzantine peers (§5). Such a peer can still mislead the cluster, but it
 * cannot crash a node.
 *
 * @throws DecodeError
 */
export function checkPeerMessage(message: Message): void {
  checkUpperBound('term', message.term);
  switch (message.type) {
    case 'append-entries':
      checkUpperBound('index', message.prev.index);
      for (const entry of message.entries) validateLogEntry(entry);
      return;
    case 'install-snapshot':
      checkUpperBound('index', message.last.index);
      if (message.last.term > message.term)
        throw new DecodeError('the snapshot has a higher term than its message');
      if (message.configuration.voters.length === 0)
        throw new DecodeError('the configuration has no voter');
      return;
    case 'read-index-response':
      checkUpperBound('index', message.readIndex ?? 0);
      return;
    case 'read-index':
    case 'request-vote':
    case 'vote-response':
    case 'append-response':
    case 'timeout-now':
    case 'snapshot-response':
      return;
  }
}

/** Throws a DecodeError unless the entry can be applied as a command or a configuration. */
export function validateLogEntry(
  { kind, data, index }: Entry,
  numberMax: number = TERM_OR_INDEX_MAX,
): void {
  checkUpperBound('index', index, numberMax);
  if (kind === 'command')
    checkUpperBound('log time', decodeTimestampedCommand(data).timeMs, numberMax);
  if (kind !== 'configuration') return;
  if (decodeConfiguration(data).voters.length === 0)
    throw new DecodeError('the configuration has no voter');
}

function checkUpperBound(what: string, value: number, max: number = TERM_OR_INDEX_MAX): void {
  if (value > max) throw new DecodeError(`${what} ${value} is out of range`);
}
