import { defineEngineAgreementTests } from '../testing/agreement-tests.ts';

defineEngineAgreementTests(['register', 'cas-register', 'kv']);
