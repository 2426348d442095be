import { describe } from 'node:test';
import { failingCallTests, failingReadTests } from '../failing-disk.ts';
import { OPERATIONS } from '../operations.ts';

describe('disk calls that fail', () => failingCallTests(OPERATIONS));
describe('disk reads that fail', () => failingReadTests(OPERATIONS));
