import { defineEngineAgreementTests } from '../testing/agreement-tests.ts';

defineEngineAgreementTests(['set', 'append-list', 'counter', 'grow-counter', 'unique-ids']);
