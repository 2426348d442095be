/** The page of the clients. */
import type { Texts } from '../en.ts';
import { count } from '../numbers.ts';

export const clients: Texts['clients'] = {
  columns: {
    calls: '每秒调用',
    errors: '每秒错误',
    bytes: '每秒字节',
    watchers: '监听数',
    lag: '监听延迟',
    leases: '租约数',
    age: '连接时长',
    connections: '连接数',
    member: '成员',
    address: '地址',
    user: '用户',
    certificate: '证书',
    agent: '用户代理',
    protocol: '协议',
    method: '方法',
  },
  groups: { '': '连接', user: '用户', host: '主机' },
  sortBy: '排序方式',
  groupBy: '分组方式',
  details: '监听与租约',
  none: '没有客户端。',
  period: '速率按最近一分钟计算。在此期间关闭的连接按客户端汇总。',
  more: (shown) => `仅显示前 ${count(shown)} 项。`,
  connections: (open, closed) => `${count(open)} 个打开，${count(closed)} 个已关闭`,
  lag: (revisions) => `落后 ${count(revisions)} 个修订版本`,
  notAsked: (member) => `未查询 ${member}：`,
  close: '关闭连接',
  closeTitle: (address) => `关闭来自 ${address} 的连接？`,
  closeMeans: (user, member) =>
    `${user} 在 ${member} 上的调用和监听将会失败。大多数客户端会立即重新连接。`,
  renewedBy: '续约者',
  noRenewer: '自成员启动以来，没有客户端续约过此租约。',
};
