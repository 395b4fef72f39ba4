import { defined } from '../../lib/assert.ts';
import { appliedResult, APPLIED_NULL_RESULT, NOT_APPLIED, type CommandResult } from './result.ts';
import {
  encodeSortableNumber,
  type RowCodec,
  rowKeyPrefix,
  Table,
  STRING_ROW_CODEC,
} from './table.ts';

/** The position of the first element of a non-empty queue, and the position after its last. */
interface QueueHeadAndTail {
  readonly head: number;
  readonly tail: number;
}

const HEAD_AND_TAIL_CODEC: RowCodec<QueueHeadAndTail> = {
  write: (writer, { head, tail }) => void writer.u53(head).u53(tail),
  read: (reader) => ({ head: reader.u53(), tail: reader.u53() }),
};

const EMPTY_QUEUE_POSITIONS: QueueHeadAndTail = { head: 0, tail: 0 };

/** FIFO queues with one row per element. An empty queue has no rows. */
export class QueueStore {
  readonly ends: Table<QueueHeadAndTail> = new Table(HEAD_AND_TAIL_CODEC);
  readonly elements: Table<string> = new Table(STRING_ROW_CODEC);

  enqueue(key: string, element: string): CommandResult {
    const { head, tail } = this.ends.get(key) ?? EMPTY_QUEUE_POSITIONS;
    this.elements.set(elementKey(key, tail), element);
    this.ends.set(key, { head, tail: tail + 1 });
    return APPLIED_NULL_RESULT;
  }

  dequeue(key: string): CommandResult {
    const ends = this.ends.get(key);
    if (ends === undefined) return NOT_APPLIED;
    const row = elementKey(key, ends.head);
    const element = defined(
      this.elements.get(row),
      'a queue must have every element between its head and tail',
    );
    this.elements.delete(row);
    const head = ends.head + 1;
    if (head === ends.tail) this.ends.delete(key);
    else this.ends.set(key, { head, tail: ends.tail });
    return appliedResult(element);
  }

  length(key: string): number {
    const { head, tail } = this.ends.get(key) ?? EMPTY_QUEUE_POSITIONS;
    return tail - head;
  }
}

function elementKey(key: string, position: number): string {
  return rowKeyPrefix(key) + encodeSortableNumber(position);
}
