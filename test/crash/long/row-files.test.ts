import { describe } from 'node:test';
import { crashPointTests } from '../crash-points.ts';
import { failingCallTests, failingReadTests } from '../failing-disk.ts';
import { ROW_OPERATIONS } from '../row-operations.ts';

describe('ROWS-I2, ROWS-I7: crash between any two disk calls', () =>
  crashPointTests(ROW_OPERATIONS));
describe('ROWS-I5: disk calls that fail', () => failingCallTests(ROW_OPERATIONS));
describe('ROWS-I8: disk reads that fail', () => failingReadTests(ROW_OPERATIONS));
