using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The errors of time series. As Redis: some have no code, and WRONGTYPE follows ERR.</summary>
internal static class SeriesErrors
{
    private const string Code = "ERR TSDB: ";

    public const string NoKey = Code + "the key does not exist";
    public const string KeyExists = Code + "key already exists";
    public const string NotSeries = Code + "the key is not a TSDB key";
    public const string WrongType = "ERR WRONGTYPE Operation against a key holding the wrong kind of value";
    public const string NoPermission =
        "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter";

    public const string BadValue = Code + "invalid value";
    public const string BadTime = Code + "invalid timestamp";
    public const string NegativeTime = Code + "invalid timestamp, must be a nonnegative integer";
    public const string TooOld = Code + "Timestamp is older than retention";
    public const string Duplicate = Code + "Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or "
        + "either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM";
    public const string BadIncrement = Code + "invalid increase/decrease value";
    public const string IncrementOfNaN = Code + "cannot increment/decrement NaN value";
    public const string IncrementInPast = "TSDB: timestamp must be equal to or higher than the maximum existing timestamp";
    public const string DeletionBeyondRetention = Code + "When a series has compactions, deleting samples or compaction buckets beyond "
        + "the series retention period is not possible";

    public const string NegativeRetention = "TSDB: Couldn't parse RETENTION";
    public const string BadChunkSize = Code + "CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]";
    public const string UnknownPolicy = Code + "Unknown DUPLICATE_POLICY";
    public const string NegativeIgnore = Code + "IGNORE arguments cannot be negative";

    public const string NoRule = Code + "compaction rule does not exist";
    public const string SeveralInRule = Code + "CREATERULE requires exactly one aggregation type";
    public const string RuleToItself = Code + "the source key and destination key should be different";
    public const string SourceIsDestination = Code + "the source key already has a source rule";
    public const string DestinationIsSource = Code + "the destination key already has a dst rule";
    public const string DestinationIsTaken = Code + "the destination key already has a src rule";

    public const string BadFrom = Code + "wrong fromTimestamp";
    public const string BadTo = Code + "wrong toTimestamp";
    public const string NotLatest = Code + "wrong 3rd argument";
    public const string NoCount = Code + "COUNT argument is missing";
    public const string BadCount = Code + "Invalid COUNT value";
    public const string EmptyAggregator = Code + "Empty aggregation type in list";
    public const string ManyAggregators = Code + "Too many aggregation types";
    public const string UnknownAggregator = Code + "Unknown aggregation type";
    public const string BadDuration = Code + "bucketDuration must be greater than zero";
    public const string MisplacedEmpty = Code + "EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag";
    public const string MisplacedBucketTime = Code + "BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag";
    public const string AlignAlone = Code + "ALIGN parameter can only be used with AGGREGATION";
    public const string AlignToOpenStart = Code + "start alignment can only be used with explicit start timestamp";
    public const string AlignToOpenEnd = Code + "end alignment can only be used with explicit end timestamp";
    public const string BadKeyCount = Code + "numkeys must be a positive integer";
    public const string AggregatorsPerKey = Code + "the number of AGGREGATION arguments must be equal to numkeys";

    public const string BadReadTime = "TSDB: invalid timestamp";
    public const string BadTimeout = "TSDB: BLOCK milliseconds must be a non-negative integer";
    public const string BadMinCount = "TSDB: BLOCK min_count must be a positive integer";
    public const string BadMaxCount = "TSDB: MAX_COUNT must be a positive integer";
    public const string MinAboveMax = "TSDB: BLOCK min_count must be <= MAX_COUNT";
    public const string CannotBlock = "TSDB: blocking TS.READ (with BLOCK) is not allowed inside MULTI, EVAL, or a deny-blocking context";

    public const string BadFilter = Code + "failed parsing labels";
    public const string NoMatcher = Code + "please provide at least one matcher";
    public const string NoFilter = Code + "missing FILTER argument";
    public const string EmptyFilter = Code + "missing labels for filter argument";
    public const string BothLabelOptions = Code + "cannot accept WITHLABELS and SELECT_LABELS together";
    public const string ManySelected = Code + "reached max size for SELECT_LABELS";
    public const string NoneSelected = Code + "SELECT_LABELS should have at least 1 parameter";
    public const string GroupBeforeFilter = Code + "GROUPBY should always come after filter";
    public const string GroupOfSeveral = Code + "GROUPBY is not allowed when multiple aggregators are specified";
    public const string GroupWithoutEmpty = Code + "EXCLUDEEMPTY is not allowed with GROUPBY";
    public const string BadReducer = Code + "Invalid reducer type";
    public const string UnknownListing = Code + "unknown subtype, must be one of LABELS|VALUES";
    public const string FilterExpected = Code + "unknown argument, expected FILTER";
    public const string EmptyListingFilter = Code + "FILTER given with no filter expressions";
    public const string ManyResults = Code + "the results of the running queries need too much memory. Try again later";
    public const string BadAnswer = Code + "the answer of a shard cannot be read";

    public static string ManyLabels =>
        $"{Code}a series can have up to {TimeSeries.MaxLabels} labels, of {TimeSeries.MaxLabelBytes >> 20} MB in all";

    public static string ManyRules => $"{Code}a series can have up to {TimeSeries.MaxRules} rules";

    public static string ManyConditions =>
        $"{Code}a filter can have up to {LabelFilter.MaxConditions} expressions, with {LabelFilter.MaxValues} values in all";

    public static string ManyEmpty => $"{Code}EMPTY would add more than {SeriesWork.MaxEmptyValues} values. Use longer buckets or COUNT";

    public static string LargeResult(long bytes) => $"{Code}the result needs more than {bytes >> 20} MB. Use AGGREGATION or COUNT";

    public static string Unreadable(string option) => $"{Code}Couldn't parse {option}";

    public static string UnknownParameter(string option) => $"{Code}unknown {option} parameter";

    public static string Incomplete(string option) => $"{Code}{option} one or more arguments are missing";
}
