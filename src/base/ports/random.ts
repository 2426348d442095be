/** A source of randomness. Each consumer has its own stream, so they do not affect each other. */
export interface Random {
  /** Uniform integer in [0, bound), 1 <= bound <= 2^32. */
  below(bound: number): number;
}
