// The same commands, made by chance from one seed, go to a real server and to ours: every reply must be the same to the
// byte, and in the end the digests of all data too. Left out is what differs on purpose: compressed DUMP payloads,
// what depends on the moment (OBJECT IDLETIME, TTL of a relative expiry), and BITFIELD SET of the least 64-bit integer,
// which real servers saturate to the greatest value of the field.
using Hexad.Compat.Tests.Replication;
using Hexad.Core;
using Xunit;

namespace Hexad.Compat.Tests.Commands;

public sealed class ReplyTests
{
    private const int Rounds = 12_000;

    private static readonly string[] Shapes =
    [
        "SET K V", "SET K V NX|XX|get|FOO", "SET K V KEEPTTL|_ GET|_ NX|XX|_", "SET K V EX T NX|KEEPTTL|_", "SET K V PXAT M GET|_",
            "SET K V EXAT M",
        "GET K", "GETDEL K", "GETSET K V", "GETEX K", "GETEX K PERSIST|FOO", "GETEX K EX|PX|PXAT|EXAT M", "GETRANGE K I I", "SUBSTR K I I",
        "SETRANGE K B V", "APPEND K V", "STRLEN K", "INCR K", "DECR K", "INCRBY K I", "DECRBY K I", "INCRBYFLOAT K V", "INCRBYFLOAT K I",
        "MGET K K", "MSET K V K V", "MSET K V K", "MSETNX K V K V", "SETNX K V", "SETEX K T V", "PSETEX K T V",
        "LCS K K LEN|_ IDX|_ WITHMATCHLEN|_", "LCS K K MINMATCHLEN I", "SETBIT K B 0|1|2|x", "GETBIT K B",
        "BITCOUNT K", "BITCOUNT K I", "BITCOUNT K I I BIT|BYTE|X|_", "BITPOS K 0|1|2|x", "BITPOS K 0|1 I", "BITPOS K 0|1 I I BIT|BYTE|X|_",
        "BITOP AND|or|XOR|NOT|X K K K", "BITOP NOT K K", "BITFIELD K GET u8|i5|u63|u64|i64|x 0|#1|3|-1|#x",
        "BITFIELD K OVERFLOW WRAP|SAT|FAIL|X SET u8|i5|i64|u3 0|#1|3 N INCRBY u8|i5|i64|u63 0|#2 I", "BITFIELD_RO K GET u8 0",
            "BITFIELD_RO K SET u8 0 1",
        "DEL K K", "UNLINK K", "EXISTS K K", "TYPE K", "TOUCH K", "RENAME K K", "RENAMENX K K", "COPY K K REPLACE|_",
            "COPY K K DB D REPLACE|X|_", "MOVE K D",
        "EXPIRE K T NX|XX|gt|LT|X|_", "PEXPIREAT K M NX|XX|_ GT|LT|_", "EXPIREAT K M", "PERSIST K",
        "OBJECT ENCODING|FREQ|REFCOUNT|FOO K", "OBJECT", "DBSIZE", "DBSIZE x", "SWAPDB D D", "SELECT D", "FLUSHDB x",
            "SCAN x|1x|99999999999999999999|-",
        "SCAN 0 COUNT 0|-1|x", "PING V", "PING V V", "ECHO V", "ECHO", "FOO V V", "GET", "CLIENT FOO", "CLIENT GETNAME",
            "CLIENT SETNAME V", "CLIENT KILL ID x",
        "CLIENT KILL TYPE|FOO x", "CLIENT REPLY x", "CLIENT NO-EVICT on|off|x", "CLIENT UNBLOCK 99999|x", "CLIENT PAUSE x|-1",
            "CLIENT LIST TYPE|ID x",
        "CLIENT GETREDIR", "HELLO 1|4|x", "HELLO 3 x", "AUTH x", "AUTH x y", "SLOWLOG GET -2|x", "MEMORY USAGE K X", "DEBUG DIGEST",
            "DEBUG DIGEST-VALUE K",
        "LPUSH|RPUSH K V V", "LPUSH|RPUSH K V N V I", "LPUSHX|RPUSHX K V", "LPOP|RPOP K", "LPOP|RPOP K I", "LLEN K", "LINDEX K I",
            "LSET K I V",
        "LINSERT K BEFORE|after|X V V", "LRANGE K I I", "LTRIM K 0|1|-5|x -1|-2|9", "LREM K 0|1|-1|x V", "LPOS K V",
            "LPOS K V RANK|COUNT|MAXLEN|X 0|1|-1|2|x",
        "LMOVE K K LEFT|RIGHT|X LEFT|right", "RPOPLPUSH K K", "LMPOP 1|2|0|x K K LEFT|RIGHT|X", "LMPOP 2 K K LEFT COUNT 0|1|5|x",
            "BLPOP K x|-1",
        "BLMOVE K K LEFT LEFT x", "BLMPOP 1 1|x K UP", "SORT K", "SORT K ALPHA DESC|_", "SORT K LIMIT I I ALPHA|_", "SORT K BY V GET #|V",
            "SORT K ALPHA STORE K",
        "SORT_RO K ALPHA GET # GET V", "SORT_RO K STORE K",
        "SHUTDOWN x", "SHUTDOWN ABORT", "WAIT 0 0|x", "READONLY", "RESET",
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Replies_are_those_of_a_real_server(ulong seed)
    {
        using Server real = Server.OfVersion("redis-8.8", "--enable-debug-command", "yes");
        using Server ours = Server.Ours("--enable-debug-command", "yes");
        Assert.Equal("PONG", real.Call("PING"));
        Assert.Equal("PONG", ours.Call("PING"));
        using var first = new RawClient(real.Port);
        using var second = new RawClient(ours.Port);
        var dice = new SeededRandom(seed);
        for (int round = 0; round < Rounds; round++)
        {
            string[] words = CommandShapes.Words(dice, Shapes[dice.Below(Shapes.Length)]);
            string expected = first.Call(words);
            string actual = second.Call(words);
            Assert.True(expected == actual, $"{string.Join(' ', words)}\nreal: {expected}\nours: {actual}");
        }

        Assert.Equal(first.Call("DEBUG", "DIGEST"), second.Call("DEBUG", "DIGEST"));
    }
}
