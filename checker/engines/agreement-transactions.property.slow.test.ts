import { defineEngineAgreementTests } from '../testing/agreement-tests.ts';

defineEngineAgreementTests(['multi-register', 'txn-kv', 'bank', 'overdraft-bank']);
