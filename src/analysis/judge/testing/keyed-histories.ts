import {
  columnsOf,
  groupByKey,
  MODELS,
  pair,
  type GroupedColumns,
  type Model,
} from '../../../../checker/index.ts';
import {
  generateRegisterHistory,
  type GenerateOptions,
} from '../../../../checker/testing/generate.ts';
import { assert, defined } from '../../../lib/assert.ts';
import { partitionByKey, type KeyPartition } from '../key-partition.ts';

export interface KeyedHistory {
  readonly model: Model;
  readonly parts: readonly KeyPartition[];
  readonly grouped: GroupedColumns;
}

export function generateKeyedHistory(options: GenerateOptions): KeyedHistory {
  const paired = pair(generateRegisterHistory(options));
  assert(paired.ok, 'the generated events do not pair up into operations');
  const grouped = groupByKey(columnsOf(paired.history.operations));
  const model = defined(MODELS.get(options.model), 'the model is unknown');
  return { model, parts: partitionByKey(grouped), grouped };
}
