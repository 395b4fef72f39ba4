import { checkModel } from '../../index.ts';
import { model } from '../../models/examples/bank-account.ts';

const calls = [{ f: 'deposit', input: 5 }, { f: 'withdraw', input: 3 }, { f: 'balance' }];
console.log(checkModel(model, calls));
