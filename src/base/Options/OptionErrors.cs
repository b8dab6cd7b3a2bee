namespace Hexad.Options;

/// <summary>
/// What can be wrong with a value. Clients and tests compare these texts, so they are exactly those of Redis, up to the blank line.
/// </summary>
internal static class OptionErrors
{
    public const string NotYesOrNo = "argument must be 'yes' or 'no'";
    public const string NotAnInteger = "argument couldn't be parsed into an integer";
    public const string NotMemory = "argument must be a memory value";
    public const string NotMemoryOrPercent = "argument must be a memory or percent value";
    public const string NotOctal = "argument couldn't be parsed as an octal number";
    public const string WrongCount = "wrong number of arguments";
    public const string UnbalancedQuotes = "Unbalanced quotes in configuration line";
    public const string BadDirective = "Bad directive or wrong number of arguments";
    public const string NoModuleValue = "Module config specified without value";
    public const string SentinelDirective = "sentinel directive while not in sentinel mode. Hexad needs no sentinel.conf: the nodes of a "
        + "single shard answer as sentinels (cluster-single-shard yes, sentinel-port; see docs/operations/single-shard.md)";
    public const string ReplicaOfInCluster = "replicaof directive not allowed in cluster mode";
    public const string BadSave = "Invalid save parameters";
    public const string BadLimitCount = "Wrong number of arguments in buffer limit configuration.";
    public const string BadLimitClass = "Invalid client class specified in buffer limit configuration.";
    public const string BadLimit = "Error in hard, soft or soft_seconds setting in buffer limit configuration.";
    public const string BadOomScore = "Invalid oom-score-adj-values, elements must be between -2000 and 2000.";
    public const string BadEventClass = "Invalid event class character. Use 'Ag$lshzxeKEtmdnocaSTIV'.";
    public const string TooManyAddresses = "Too many bind addresses specified.";
    public const string BadMasterPort = "Invalid master port";
    public const string BadPercentiles = "Invalid latency-tracking-info-percentiles parameters";
    public const string PercentileRange = "latency-tracking-info-percentiles parameters should sit between [0.0,100.0]";
    public const string SaveAndNoSave = "shutdown options SAVE and NOSAVE can't be used simultaneously";
    public const string DumpFileIsPath = "dbfilename can't be a path, just a filename";
    public const string AppendFileEmpty = "appendfilename can't be empty";
    public const string AppendFileIsPath = "appendfilename can't be a path, just a filename";
    public const string AppendDirEmpty = "appenddirname can't be empty";
    public const string AppendDirIsPath = "appenddirname can't be a path, just a dirname";
    public const string HostNameTooLong = "Hostnames must be less than 256 characters";
    public const string HostNameCharacters = "Hostnames may only contain alphanumeric characters, hyphens or dots";
    public const string NodeNameCharacters = "Announced human node name contained invalid character";
    public const string NameCharacters = "The name must be printable ASCII without blanks, commas, quotes, backslashes or '='";
    public const string NotIpV4 = "Invalid IPv4 address";
    public const string NotIpV6 = "Invalid IPv6 address";
    public const string TitleTemplate = "template format is invalid or contains unknown variables";
    public const string BadLocale = "Invalid locale name";
    public const string PathHasZero = "A path can't contain a zero byte";
    public const string NotAnAddress = "arguments must be IP addresses or hostnames";
    public const string AnnouncedAddress = "argument must be an IP address or a hostname";
    public const string NotJsonSource = "argument must be auto, hexad, valkey, or Redis with its version, such as redis-7.4";
    public const string NotRedisVersion = "argument must be a version of Redis from 6.2 on, such as 7.4";

    public static string DuplicateUser(string name) =>
        "Error in user declaration '" + name + "': Duplicate user found. A user can only be defined once in config files";

    public static string NotBetween(string min, string max) => "argument must be between " + min + " and " + max + " inclusive";

    public static string PercentTooGreat(long limit) => "percentage argument must be less or equal to " + limit;

    public static string NotOneOf(string[] words) => "argument(s) must be one of the following: " + string.Join(", ", words);
}
