using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using System.Threading;

namespace Hexad.Chaos.Replies;

/// <summary>What a run counts. Each kind before <see cref="Failovers"/> must happen in every run.</summary>
internal enum Kind
{
    RepliesChecked,
    PipelinesInResp2,
    PipelinesInResp3,
    SplitPipelines,
    Commands,
    ValuesOfOneByte,
    ValuesAboveOneMegabyte,
    Transactions,
    ShortScripts,
    LongScripts,
    CommandsBehindLongScripts,
    PopsThatTimeOut,
    PopsThatAreWoken,
    MessagesPublished,
    MessagesReceived,
    Logins,
    HandshakesDuringLongScripts,
    HalfCloses,
    Resets,
    LateReads,
    UnknownOutcomesResolved,
    Saves,
    Rewrites,
    MonitorLinesOfClients,
    SlowLogEntriesOfClients,
    Failovers,
    Crashes,
    SlotMoves,
    CallsRefusedInFaults,
    ConnectionsBrokenInFaults,
    MessagesLostInFaults,
    KeysCompared,
}

/// <summary>The counts of a run, for all its threads.</summary>
internal sealed class Tally
{
    private readonly long[] _counts = new long[Enum.GetValues<Kind>().Length];

    public static IEnumerable<Kind> AlwaysRequired => Enum.GetValues<Kind>().Where(static kind => kind < Kind.Failovers);

    public long this[Kind kind] => Interlocked.Read(ref _counts[(int)kind]);

    public static string NameOf(Kind kind) => Regex.Replace(kind.ToString(), "(?<=.)[A-Z]", " $0").ToLowerInvariant();

    public void Add(Kind kind, int count = 1) => Interlocked.Add(ref _counts[(int)kind], count);

    public override string ToString() => string.Join('\n', Enum.GetValues<Kind>().Select(kind => $"{this[kind],10}  {NameOf(kind)}"));
}
