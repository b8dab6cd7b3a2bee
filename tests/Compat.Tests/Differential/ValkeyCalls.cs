using System.Linq;

namespace Hexad.Compat.Tests.Differential;

/// <summary>Valkey is the reference only for what Redis does not have.</summary>
internal static class ValkeyCalls
{
    public static bool IsOnlyInValkey(Call call) => call.Is("DELIFEQ")
        || (call.Is("ZSCAN") && call.Has("NOSCORES"))
        || (call.Is("GEOSEARCH", "GEOSEARCHSTORE") && call.Has("BYPOLYGON"))
        || (call.Is("HSETEX") && (call.Has("NX") || call.Has("XX")));

    /// <summary>Calls that give the others something to work on.</summary>
    public static bool BuildsData(Call call) => call.Is("SET", "ZADD", "GEOADD", "HSET", "HDEL", "DEL");

    /// <summary>Options that Valkey lacks, or for which Hexad follows Redis where the two disagree.</summary>
    public static bool IsOnlyInRedis(Call call) => call.Has("IFNE") || call.Has("IFDEQ") || call.Has("IFDNE") || call.Has("WITHCOORD")
        || call.Has("FROMMEMBER") || call.After("EX", "PX", "EXAT", "PXAT").Any(time => time is "0" or "1");
}
