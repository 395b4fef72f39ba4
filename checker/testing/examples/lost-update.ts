import { judgeIsolation, TransactionReader } from '../../index.ts';

const text = `
{:type :invoke, :process 1, :value [[:r :x nil] [:w :x 1]]}
{:type :invoke, :process 2, :value [[:r :x nil] [:w :x 2]]}
{:type :ok, :process 1, :value [[:r :x nil] [:w :x 1]]}
{:type :ok, :process 2, :value [[:r :x nil] [:w :x 2]]}`;
const reader = new TransactionReader();
const error = reader.push(new TextEncoder().encode(text));
if (error !== undefined) throw new Error(error.message);
const read = reader.finish();
const result = read.ok ? judgeIsolation(read.history, 'snapshot-isolation') : read.error;
if ('message' in result) throw new Error(result.message);
console.log(result.valid, result.anomalies[0]?.name);
