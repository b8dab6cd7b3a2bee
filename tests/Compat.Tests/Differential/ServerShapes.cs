// Calls of the commands that are not about keys, as CommandShapes reads them. A shape may have several calls, separated by "; ". One that
// starts with "!" is never damaged, because the step depends on it or because it could end the run.
// <call> is a call of a data command, <key> one of their keys, <script> and <library> are Lua code.
namespace Hexad.Compat.Tests.Differential;

/// <summary>The steps for connections, transactions, pub/sub, scripts, users, options and the cluster.</summary>
internal static class ServerShapes
{
    private const string Rule = "on|off|nopass|>p|<p|#x|resetpass|~*|~s*|%R~l*|%W~z1|%RW~x*|%X~a|allkeys|resetkeys|&*|&a|allchannels|"
        + "resetchannels|+@all|-@all|+@read|+@write|-@slow|+@nothing|+get|-set|+xinfo|+nothing|allcommands|nocommands|reset|(+get)|"
        + "(~a|clearselectors|sanitize-payload|skip-sanitize-payload";

    private const string Filter = "NAME|NOT-NAME|LIB-NAME|NOT-LIB-NAME|LIB-VER|NOT-LIB-VER|FLAGS|NOT-FLAGS|DB|NOT-DB|IP|NOT-IP|NOT-ID|"
        + "CAPA|NOT-CAPA|NOT-TYPE|NOT-USER|NOT-ADDR|NOT-LADDR|USER|ADDR|LADDR";

    private static readonly string[] OfRedis =
    [
        "PING", "PING V", "ECHO V", "SELECT D; DBSIZE", "TIME", "LASTSAVE", "!AUTH V", "!AUTH default V", "NOTHING", "NOTHING V V",
        "CLIENT|OBJECT|XINFO|CONFIG|ACL|SCRIPT NOTHING|_", "HELLO 2|3|4|x", "HELLO 2|3 SETNAME V",
        "!HELLO 2|3 AUTH default p SETNAME V; CLIENT GETNAME",
        "CLIENT ID", "CLIENT INFO", "CLIENT SETNAME V; CLIENT GETNAME", "CLIENT SETINFO LIB-NAME|LIB-VER|OTHER V",
        "CLIENT NO-EVICT|NO-TOUCH ON|OFF", "!CLIENT LIST TYPE NORMAL|MASTER|REPLICA|PUBSUB|x", "!CLIENT LIST ID 999999|0|x",
        "!CLIENT KILL ID|MAXAGE 999999|x|-1 SKIPME YES|NO|x", "!CLIENT KILL TYPE MASTER|SLAVE|REPLICA|x", "!CLIENT KILL 127.0.0.1:1|x",
        "!CLIENT KILL USER|ADDR|LADDR nobody", "CLIENT UNBLOCK 999999 TIMEOUT|ERROR|_",
        "!CLIENT PAUSE 0|-1|x WRITE|ALL|x|_; CLIENT UNPAUSE",
        "CLIENT REPLY ON|OFF|SKIP; PING; ECHO V; !CLIENT REPLY ON",
        "CLIENT TRACKING ON|OFF BCAST|OPTIN|OPTOUT|_ NOLOOP|OPTIN|_; CLIENT CACHING YES|NO; CLIENT TRACKINGINFO; CLIENT GETREDIR",
        "CLIENT TRACKING ON BCAST|_ PREFIX no|none PREFIX no|q; CLIENT TRACKINGINFO", "CLIENT TRACKING ON REDIRECT 999999",
        "MULTI; MULTI|WATCH|UNWATCH|PING|RESET|SAVE|NOTHING a|_; EXEC|DISCARD", "EXEC|DISCARD|UNWATCH",
        "WATCH <key> <key>; FLUSHDB|UNWATCH|PING; MULTI; PING; EXEC", "!MULTI; SELECT D; DBSIZE; !WAIT 0|1 0; EXEC",
        "PUBLISH|SPUBLISH a V", "PUBSUB CHANNELS|SHARDCHANNELS W", "PUBSUB NUMPAT",
        "SUBSCRIBE|PSUBSCRIBE|SSUBSCRIBE a a|b|_; PING|GET|PUBLISH a a|_; UNSUBSCRIBE|PUNSUBSCRIBE|SUNSUBSCRIBE a|c",
        "!SUBSCRIBE|SSUBSCRIBE a; PUBSUB NUMSUB|SHARDNUMSUB a c; PUBSUB CHANNELS|SHARDCHANNELS a", "UNSUBSCRIBE|PUNSUBSCRIBE|SUNSUBSCRIBE",
        "EVAL|EVAL_RO <script> 0|1 s1 V", "EVAL|EVAL_RO <script> 0|1 s1 V", "EVAL|EVAL_RO <script> 0|1 s1 V", "SCRIPT LOAD <script>",
        "SCRIPT LOAD return(1); EVALSHA|EVALSHA_RO 930269f31393d0be681588b6ab08dccee7d6bb67|x 0; SCRIPT EXISTS x",
        "SCRIPT FLUSH ASYNC|SYNC|_", "SCRIPT|FUNCTION KILL",
        "FUNCTION LOAD REPLACE|_ <library>; FCALL|FCALL_RO f|g 0|1 s1 V", "FUNCTION LIST WITHCODE|_", "FUNCTION LIST LIBRARYNAME W",
        "FUNCTION DELETE lib|x", "FUNCTION FLUSH ASYNC|SYNC|_", "FUNCTION STATS", "FUNCTION RESTORE V FLUSH|APPEND|REPLACE|_",
        $"!ACL SETUSER u {{4 {Rule}}}; ACL GETUSER u; ACL DRYRUN u <call>; ACL DRYRUN u PUBLISH a|b x",
        "!ACL SETUSER u reset +@all %R~*|%W~*|~*1|%R~*2 %W~*1|%R~*1; ACL DRYRUN u <call>; ACL DRYRUN u <call>; ACL DRYRUN u <call>",
        "ACL DELUSER u|default|x", "ACL USERS|WHOAMI|LIST|LOAD|SAVE", "ACL GENPASS 8|0|4097|_", "!ACL CAT list|geo|x", "ACL LOG RESET|0",
        "COMMAND GETKEYS|GETKEYSANDFLAGS <call>", "COMMAND GETKEYS|GETKEYSANDFLAGS <call>", "!COMMAND INFO|DOCS nothing",
        "!COMMAND LIST FILTERBY MODULE|ACLCAT|PATTERN|x list|l*pop|x",
        "!CONFIG GET maxmemory-policy|hash-max-l*|nothing", "CONFIG RESETSTAT|REWRITE",
        "!CONFIG SET maxmemory-samples|lfu-log-factor|lazyfree-lazy-user-del|slowlog-max-len|databases|nothing I",
        "!CONFIG SET maxmemory-policy allkeys-lfu; OBJECT IDLETIME|FREQ nothing; !CONFIG SET maxmemory-policy noeviction",
        "SLOWLOG RESET", "!SLOWLOG GET 0|-2|x", "LATENCY LATEST|RESET", "LATENCY HISTORY|GRAPH nothing", "!LATENCY HISTOGRAM nothing",
        "MEMORY USAGE <key> SAMPLES J", "MEMORY PURGE", "!WAIT 0|x 0|1|-1|x", "!WAITAOF 0|1|x 0 0|-1", "!SHUTDOWN ABORT NOW|NOSAVE|_",
        "!SHUTDOWN SAVE NOSAVE FORCE|_", "!FAILOVER ABORT|_", "!FAILOVER TO 127.0.0.1 1|x TIMEOUT 0|x|5 FORCE|_",
        "!REPLICAOF|SLAVEOF NO ONE",
        "!ACL|CLIENT|COMMAND|CONFIG|FUNCTION|LATENCY|MEMORY|OBJECT|PUBSUB|SCRIPT|SLOWLOG|XGROUP|XINFO|HOTKEYS HELP",
        "!XADD auto 9000000000000 f v; !XADD auto * f v", "!CLIENT KILL TYPE NORMAL|PUBSUB ID 999999", "ROLE",
        "!XADD auto 9000000000000 f v; XADD auto IDMP p|q a|b|c * f v; XADD auto IDMPAUTO p * f|g 1 g|f 1; !XINFO STREAM auto",
        "!XADD auto 9000000000000 f v; XIDMPRECORD auto p|q a|b 9000000000000|9000000000000-1|1; XCFGSET auto IDMP-MAXSIZE 2|2|2|3",
        "!BGSAVE x", "READONLY|READWRITE|ASKING", "CLUSTER KEYSLOT V",
    ];

    private static readonly string[] OfCluster =
    [
        "CLUSTER KEYSLOT <key>", "CLUSTER COUNTKEYSINSLOT 15891|0|16384", "CLUSTER GETKEYSINSLOT 15891|0|16384 100|0",
        "CLUSTER MYID|MYSHARDID|NODES|LINKS", "CLUSTER ADDSLOTS 0|16384|x 1|_", "CLUSTER ADDSLOTSRANGE 0|5|16384 3|x",
        "!CLUSTER DELSLOTS 16384|x|-1", "!CLUSTER DELSLOTSRANGE 5|16384 3|x", "!CLUSTER FAILOVER FORCE|TAKEOVER|x|_",
        "CLUSTER FORGET|REPLICAS|SLAVES|REPLICATE|COUNT-FAILURE-REPORTS nobody", "!CLUSTER SET-CONFIG-EPOCH -1|x",
        "CLUSTER SETSLOT 0|16384 IMPORTING|MIGRATING|NODE nobody", "CLUSTER SETSLOT 0 STABLE", "!CLUSTER RESET x",
        "!CLUSTER SLOT-STATS SLOTSRANGE 0|5|x 3|16384", "!CLUSTER SLOT-STATS ORDERBY key-count|x LIMIT 0|x ASC|DESC",
        "!CLUSTER HELP", "SELECT D", "READONLY|READWRITE|ASKING", "SSUBSCRIBE a a|b", "SPUBLISH a V", "!REPLICAOF NO ONE",
        "WATCH <key> <key>",
        "EVAL|EVAL_RO <script> 0|1|2 <key> <key>", "MULTI; GET <key>; TYPE <key>; EXEC",
    ];

    private static readonly string[] OfValkey =
    [
        "SCRIPT LOAD return(1); SCRIPT SHOW 930269f31393d0be681588b6ab08dccee7d6bb67|x", "CLIENT CAPA redirect|x",
        "!CLIENT IMPORT-SOURCE ON|OFF|x", "!BGSAVE CANCEL", "!CLIENT KILL ID 999999 TYPE|NOT-TYPE PRIMARY",
        "!CONFIG SET import-mode yes; !CLIENT IMPORT-SOURCE ON; !SET old v PXAT 1; !GET old; !CLIENT IMPORT-SOURCE OFF; !GET old; "
            + "!CLIENT IMPORT-SOURCE ON; !DEL old; !CLIENT IMPORT-SOURCE OFF; !CONFIG SET import-mode no",
        "!COMMANDLOG HELP", "COMMANDLOG RESET SLOW|LARGE-REQUEST|LARGE-REPLY|x", "COMMANDLOG LEN LARGE-REQUEST|LARGE-REPLY|x",
        "COMMANDLOG GET 1|-1|-2 LARGE-REQUEST|LARGE-REPLY|x",
        $"!CLIENT LIST {Filter} 0|1|N|normal|default|127.0.0.1", "!CLIENT LIST SKIPME YES|NO", "!CLIENT LIST MAXAGE|IDLE 999999|0|x",
        $"!CLIENT KILL ID 999999 {Filter}|IDLE 0|1|N|normal|default|127.0.0.1", "!MULTI; !CLIENT REPLY ON|OFF|SKIP; !PING; !EXEC",
    ];

    public static string[] Scripts { get; } =
    [
        "return {KEYS[1], ARGV[1], 1.5, true, false, {ok='a'}, {err='b'}, nil, 1}", "return tonumber(ARGV[1])", "return nothing",
        "return (", "error(ARGV[1])", "error({err='MINE x'})", "return redis.error_reply(ARGV[1])", "return redis.status_reply(ARGV[1])",
        "return redis.call()", "return redis.pcall('nothing')", "return redis.call('get', {})", "return redis.call('multi')", "x = 1",
        "return redis.sha1hex(ARGV[1])", "redis.setresp(3) return {{double=1.5}, {map={a=1}}, {set={a=true}}, {big_number='12'}, true}",
        "return redis.call('set', KEYS[1], ARGV[1])", "#!lua flags=no-writes\nreturn redis.call('set', KEYS[1], 1)", "#!lua flags=x\n",
        "#!lua\nreturn 1", "return redis.acl_check_cmd('get', ARGV[1])", "return cjson.encode(cjson.decode(ARGV[1]))",
        "return cjson.encode({1, 2.5, {a=ARGV[1]}, {}, cjson.null})", "return cmsgpack.pack(ARGV[1], tonumber(ARGV[1]), {1, 2})",
        "cjson.decode_array_with_array_mt(true) local t = cjson.decode('[[], {}]') cjson.decode_array_with_array_mt(false) "
            + "return cjson.encode(t)",
        "return struct.pack('>i2s', 7, ARGV[1])", "return bit.tohex(tonumber(ARGV[1]))", "return string.format('%5.2f %q', 1, ARGV[1])",
        "local names = {} for _, library in ipairs({cjson, cmsgpack, struct, bit, math, string, table, os, coroutine}) do "
            + "for name in pairs(library) do if name ~= 'dump' and name:sub(1, 1) ~= '_' then names[#names + 1] = name end end end "
            + "table.sort(names) return names",
    ];

    public static string[] Libraries { get; } =
    [
        "#!lua name=lib\nredis.register_function('f', function(keys, args) return redis.call('set', keys[1], args[1]) end)",
        "#!lua name=lib\nredis.register_function{function_name='g', callback=function(k, a) return a end, flags={'no-writes'}}",
        "#!lua name=lib\nredis.register_function('f')", "#!lua name=lib\nreturn 1", "#!lua\n", "#!other name=lib\n", "return 1",
        "#!lua name=lib\nredis.call('ping')", "#!lua name=a-b\n",
    ];

    public static string[] Of(Reference reference) =>
        reference switch { Reference.Redis => OfRedis, Reference.RedisCluster => OfCluster, _ => OfValkey };
}
