/** The page of the quotas and rate limits. */
import type { Texts } from '../en.ts';
import { count } from '../numbers.ts';

export const limits: Texts['limits'] = {
  rule: '规则',
  use: '用量',
  rejected: '已拒绝',
  members: '成员',
  none: '没有规则。',
  noneMeans: '配额和速率限制在每个成员的此文件中设置：',
  noneForUser: '没有适用于你的规则。',
  hidden: '已隐藏',
  usedOf: (used, limit) => `${used} / ${limit}`,
  history: (bytes) => `其中 ${bytes} 是历史版本，压缩后即可释放`,
  counting: '仍在统计键，实际用量可能更高。',
  reported: (requests) => `${count(requests)} 次仅报告`,
  differ: '各成员的规则不一致。请为所有成员提供相同的文件，并检查日志中是否有重新加载失败。',
  means: '用量取各成员中的最高值，速率按十秒计算。拒绝次数为各成员启动以来的总和。',
  meansForRoot: '带 * 的规则显示用量最高的调用方。',
  meansForUser: '带 * 的规则显示你自己的用量。其他用户的用量以及你无权读取的前缀的用量已隐藏。',
};
