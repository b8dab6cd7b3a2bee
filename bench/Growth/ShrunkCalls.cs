namespace Hexad.Bench.Growth;

/// <summary>
/// For each type that can shrink: the commands that use a large value whole and then shrink it to 200 elements, and a round of all its
/// commands that leaves the size as it is. The key is k. A line is a list of calls with semicolons; $n counts the rounds from 10,000,000.
/// </summary>
internal static class ShrunkCalls
{
    /// <summary>The number of elements that are left.</summary>
    public const int Left = 200;

    /// <summary>By type: what COMMAND LIST FILTERBY takes to list its commands, how it shrinks, and the round.</summary>
    public static readonly (string Type, string Filter, string Shrink, string Round)[] All =
    [
        ("list", "ACLCAT list", "SORT k BY nosort STORE o; DEL o; LTRIM k 0 199", """
            LLEN k; LINDEX k 100; LRANGE k 0 9; LPOS k x MAXLEN 10; SORT k BY nosort LIMIT 0 3; SORT_RO k BY nosort LIMIT 0 3
            LPUSH k a; LSET k 0 b; LINSERT k AFTER b c; LREM k 1 c; LPOP k; RPUSH k a; RPOP k; LPUSHX k a; BLPOP k 1; RPUSHX k a; BRPOP k 1
            LPUSH k a b; LMPOP 1 k LEFT; BLMPOP 1 1 k LEFT; LMOVE k k LEFT RIGHT; BLMOVE k k LEFT RIGHT 1; RPOPLPUSH k k; BRPOPLPUSH k k 1
            LTRIM k 0 199
            """),
        ("set", "ACLCAT set", "SRANDMEMBER k $half; SUNIONSTORE o k k; DEL o; SPOP k $rest", """
            SCARD k; SISMEMBER k a; SMISMEMBER k a b; SMEMBERS k; SRANDMEMBER k 3; SSCAN k 0; SORT k BY nosort LIMIT 0 3
            SORT_RO k BY nosort LIMIT 0 3; SADD k a b; SMOVE k p a; SREM k b; SPOP k; SADD k m$n; SDIFF p k; SINTER p k; SUNION p k
            SINTERCARD 2 k k LIMIT 3; SDIFFSTORE o p k; SINTERSTORE o p k; SUNIONSTORE o p k
            """),
        ("zset", "ACLCAT sortedset", "ZRANDMEMBER k $half; ZUNIONSTORE o 2 k k; DEL o; ZREMRANGEBYRANK k 200 -1", """
            ZCARD k; ZCOUNT k 0 9; ZLEXCOUNT k - +; ZSCORE k a; ZMSCORE k a b; ZRANDMEMBER k 3; ZSCAN k 0; ZRANGE k 0 2; ZREVRANGE k 0 2
            ZRANGEBYSCORE k 0 2; ZREVRANGEBYSCORE k 2 0; ZRANGEBYLEX k - + LIMIT 0 3; ZREVRANGEBYLEX k + - LIMIT 0 3; ZRANGESTORE p k 0 2
            SORT k BY nosort LIMIT 0 3; SORT_RO k BY nosort LIMIT 0 3; ZADD k -1 a -2 b -3 c -4 d -5 e -6 f -7 g 1e9 y 1e9 z
            ZINCRBY k 0 a; ZRANK k a; ZREVRANK k a; ZPOPMIN k; BZPOPMIN k 1; ZMPOP 1 k MIN; BZMPOP 1 1 k MIN; ZPOPMAX k; BZPOPMAX k 1
            ZREMRANGEBYRANK k 0 0; ZREMRANGEBYSCORE k -2 -2; ZREM k a; ZREMRANGEBYLEX k - (!; ZDIFF 2 p k; ZINTER 2 p k; ZUNION 2 p k
            ZINTERCARD 2 p k; ZDIFFSTORE o 2 p k; ZINTERSTORE o 2 p k; ZUNIONSTORE o 2 p k
            """),
        ("hash", "ACLCAT hash", "HRANDFIELD k $half; HDEL k f$each", """
            HLEN k; HGET k f1; HMGET k f1 f2; HEXISTS k f1; HSTRLEN k f1; HKEYS k; HVALS k; HGETALL k; HRANDFIELD k 3; HSCAN k 0
            HSET k a 1; HMSET k a 1; HSETNX k b 1; HINCRBY k a 1; HINCRBYFLOAT k a 1; HEXPIRE k 99 FIELDS 1 a; HPEXPIRE k 99999 FIELDS 1 a
            HEXPIREAT k 9999999999 FIELDS 1 a; HPEXPIREAT k 9999999999999 FIELDS 1 a; HTTL k FIELDS 1 a; HPTTL k FIELDS 1 a
            HEXPIRETIME k FIELDS 1 a; HPEXPIRETIME k FIELDS 1 a; HPERSIST k FIELDS 1 a; HSETEX k EX 99 FIELDS 1 a 1
            HGETEX k PERSIST FIELDS 1 a; HGETDEL k FIELDS 1 a; HDEL k b
            """),
        ("stream", "ACLCAT stream", "XREADGROUP GROUP g c STREAMS k >; XTRIM k MAXLEN 200 DELREF", """
            XADD k $n-1 f v; XADD k $n-2 f v; XADD k $n-3 f v; XLEN k; XRANGE k - + COUNT 3; XREVRANGE k + - COUNT 3
            XREAD COUNT 3 STREAMS k 0; XREADGROUP GROUP g c COUNT 3 STREAMS k >; XPENDING k g; XCLAIM k g c 0 $n-1
            XAUTOCLAIM k g c 0 0 COUNT 1; XNACK k g FAIL IDS 1 $n-1; XIDMPRECORD k p $n $n-1; XACK k g $n-1 $n-2; XDEL k $n-1
            XDELEX k IDS 1 $n-2; XACKDEL k g IDS 1 $n-3; XTRIM k MAXLEN 200; XSETID k $n-4; XCFGSET k IDMP-DURATION 100; XINFO STREAM k
            XINFO GROUPS k; XINFO CONSUMERS k g; XGROUP CREATE k h 0; XGROUP SETID k h 0; XGROUP CREATECONSUMER k h c
            XGROUP DELCONSUMER k h c; XGROUP DESTROY k h
            """),
        ("array", "ACLCAT array", "ARSCAN k 0 $half; ARDELRANGE k 200 999999999", """
            ARLEN k; ARCOUNT k; ARNEXT k; ARINFO k; ARGET k 1; ARMGET k 1 2; ARGETRANGE k 0 2; ARSCAN k 198 999999999; ARLASTITEMS k 3
            AROP k 0 999999999 USED; ARGREP k 190 999999999 MATCH 12; ARSET k 200 a; ARMSET k 201 a; ARSEEK k 202; ARINSERT k a
            ARDEL k 200; ARDELRANGE k 201 999999999; ARRING k 200 a
            """),
        ("ReJSON-RL", "ACLCAT json", "JSON.TYPE k $..*; JSON.ARRTRIM k $ 0 199", """
            JSON.ARRLEN k; JSON.GET k $[1]; JSON.MGET k $[1]; JSON.TYPE k $[*]; JSON.STRLEN k $[1]; JSON.RESP k $[1]; JSON.ARRINDEX k $ 1
            JSON.DEBUG MEMORY k; JSON.ARRAPPEND k $ {"n":1,"b":true,"s":""}; JSON.SET k $[200].n 2; JSON.MSET k $[200].n 2
            JSON.MERGE k $[200] {"m":[1]}; JSON.NUMINCRBY k $[200].n 1; JSON.NUMMULTBY k $[200].n 2; JSON.NUMPOWBY k $[200].n 2
            JSON.TOGGLE k $[200].b; JSON.STRAPPEND k $[200].s "a"; JSON.OBJKEYS k $[200]; JSON.OBJLEN k $[200]; JSON.CLEAR k $[200]
            JSON.ARRINSERT k $ 200 1 2; JSON.DEL k $[200]; JSON.FORGET k $[200]; JSON.ARRPOP k; JSON.ARRTRIM k $ 0 199
            """),
        ("vectorset", "PATTERN v*", "VRANDMEMBER k $half; VSIM k ELE e0 COUNT 1000; VREM k e$each", """
            VCARD k; VDIM k; VINFO k; VISMEMBER k e1; VEMB k e1 RAW; VLINKS k e1; VRANDMEMBER k 3; VRANGE k - + 3; VSIM k ELE e1 COUNT 3
            VSETATTR k e1 {"a":1}; VGETATTR k e1; VADD k FP32 $vector new NOQUANT EF 4 M 4; VREM k new
            """),
        ("TSDB-TYPE", "ACLCAT timeseries", "TS.MRANGE - + COUNT 1000000 FILTER a=1; TS.DEL k 858993459200 +", """
            TS.ADD k * 1; TS.MADD k 5 1; TS.INCRBY k 1; TS.DECRBY k 1; TS.DEL k 5 5; TS.DEL k 858993459200 +; TS.GET k; TS.INFO k
            TS.ALTER k RETENTION 0; TS.CREATE o; TS.CREATERULE k o AGGREGATION max 9; TS.DELETERULE k o; DEL o; TS.READ k +
            TS.RANGE k - +; TS.REVRANGE k - +; TS.NRANGE 1 k - +; TS.NREVRANGE 1 k - +; TS.MGET FILTER a=1; TS.QUERYINDEX a=1
            TS.MRANGE - + FILTER a=1; TS.MREVRANGE - + FILTER a=1; TS.QUERYLABELS LABELS; TIMESERIES.REFRESHCLUSTER
            """),
        ("TDIS-TYPE", "ACLCAT tdigest", "TDIGEST.QUANTILE k 0.5; TDIGEST.RESET k", """
            TDIGEST.ADD k 1 2 3; TDIGEST.BYRANK k 1; TDIGEST.BYREVRANK k 1; TDIGEST.CDF k 2; TDIGEST.INFO k; TDIGEST.MAX k; TDIGEST.MIN k
            TDIGEST.QUANTILE k 0.5; TDIGEST.RANK k 2; TDIGEST.REVRANK k 2; TDIGEST.TRIMMED_MEAN k 0.1 0.9; TDIGEST.CREATE o
            TDIGEST.MERGE o 1 k; DEL o; TDIGEST.RESET k
            """),
    ];
}
