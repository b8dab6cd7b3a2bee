using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>Runs a command of a log or of a stream. Returns why that cannot go on, or null.</summary>
public delegate string? CommandRunner(in Arguments call, int size);

/// <summary>
/// Repeats the JSON writes of another server with the result that they had there (<see cref="JsonPlan"/>). Only commands that mean the same
/// to every Hexad are run, so the node's own log needs no other rules.
/// </summary>
public sealed class ForeignWrites(ServingModule serving, StorageModule storage, CommandRunner run) : IScriptScreen
{
    private static readonly RequestLimits Limits = new() { MaxBulkLength = 1L << 40 };

    private readonly JsonPlan _plan = new(serving.Services);
    private readonly RequestParser _parser = new();
    private (JsonSource Source, bool GoesOn) _script;

    /// <summary>Whether other commands have taken the place of the last write.</summary>
    public bool IsReplaced { get; private set; }

    /// <summary>Why the last write cannot have the source's result, or null.</summary>
    public string? Refusal { get; private set; }

    /// <summary>See <see cref="JsonPlan.IsUnknownToSource"/>.</summary>
    public bool IsUnknownToSource { get; private set; }

    /// <summary>The server that has written a snapshot, unless that was Hexad.</summary>
    public static JsonSource SourceOf(RdbFacts facts) =>
        facts.IsOfValkey ? JsonSource.Valkey : facts.ServerVersion.Length > 0 ? JsonSource.OfRedis(facts.ServerVersion) : default;

    /// <summary>Whether the result of a command may depend on the source.</summary>
    public static bool Concerns(CommandRow row) => JsonPlan.IsJsonWrite(row) || IsRestore(row) || (row.Flags & Flags.RunsScript) != 0;

    /// <summary>The message about a write that Hexad cannot repeat.</summary>
    public static string Describe(JsonSource source, CommandRow row, in Arguments call, string reason) =>
        $"Hexad cannot repeat {row.FullName.ToUpperInvariant()} of {source.Name} on the key " +
        $"'{(call.Count > 1 ? RdbDecoder.Printable(call[1]) : "")}': {reason}";

    /// <summary>
    /// Repeats a command that this class <see cref="Concerns"/>. Returns why the stream cannot go on, or null. With
    /// <paramref name="goesOn"/>, a write with a <see cref="Refusal"/> is run by Hexad's rules.
    /// </summary>
    public string? Apply(JsonSource source, Database db, CommandRow row, in Arguments call, int size, bool goesOn)
    {
        (IsReplaced, Refusal, IsUnknownToSource) = (false, null, false);
        if (JsonPlan.IsJsonWrite(row)) return Repeat(source, db, row, call, size, goesOn);
        string? fault = IsRestore(row) ? Restore(source, row, call, size) : RunScript(source, call, size, goesOn);
        return goesOn ? fault : Refusal ?? fault;
    }

    // Other commands could have the result of a write, but not its reply, on which the script may depend.
    string? IScriptScreen.Refuse(Database db, CommandRow row, in Arguments call)
    {
        if (Refusal is null && JsonPlan.IsJsonWrite(row))
        {
            _plan.Make(_script.Source, db, row, call);
            string reason = _plan.Verdict == JsonVerdict.Refused ? _plan.Reason : "it has another result there, and a script calls it";
            if (_plan.Verdict != JsonVerdict.Same) Refusal = Describe(_script.Source, row, call, reason);
        }

        return Refusal is null || _script.GoesOn ? null : "ERR " + StreamErrors.OneLine(Refusal);
    }

    private static bool IsRestore(CommandRow row) => row.Has(Traits.TakesPayload);

    private string? Restore(JsonSource source, CommandRow row, in Arguments call, int size)
    {
        long rounded = JsonPlan.RoundedIntegersOf(serving.State.Databases);
        string? fault = run(call, size);
        if (JsonPlan.RoundedIntegersOf(serving.State.Databases) != rounded)
            Refusal = Describe(source, row, call, "it stores an integer beyond 64 bits, which Hexad would round");
        return fault;
    }

    private string? RunScript(JsonSource source, in Arguments call, int size, bool goesOn)
    {
        (_script, serving.ScriptScreen) = ((source, goesOn), this);
        string? fault = run(call, size);
        serving.ScriptScreen = null;
        return fault;
    }

    private string? Repeat(JsonSource source, Database db, CommandRow row, in Arguments call, int size, bool goesOn)
    {
        _plan.Make(source, db, row, call);
        if (_plan.Verdict == JsonVerdict.Refused)
            (Refusal, IsUnknownToSource) = (Describe(source, row, call, _plan.Reason), _plan.IsUnknownToSource);
        if (_plan.Verdict == JsonVerdict.Refused && !goesOn) return Refusal;
        if (_plan.Verdict is JsonVerdict.Same or JsonVerdict.Refused) return run(call, size);

        // The parts of a split write get plans and parsers of their own.
        bool isSplit = _plan.Verdict == JsonVerdict.Split;
        ReadOnlySpan<byte> rest = isSplit ? _plan.Commands.ToArray() : _plan.Commands;
        RequestParser parser = isSplit ? new() : _parser;
        string? fault = null;
        IsReplaced = true;
        storage.Aof.Writer.BeginTransaction();
        for (parser.Reset(); rest.Length > 0 && fault is null; parser.Reset())
        {
            ParseOutcome outcome = parser.Parse(rest, Limits);
            Invariant.That(outcome != ParseOutcome.Malformed && parser.Count > 0);
            int end = 0;
            for (int i = 0; i < parser.Count && fault is null; end = parser.EndOf(i++))
            {
                Arguments part = parser.Request(i, rest);
                fault = isSplit && serving.Dispatcher.Names.FindLogged(part) is { } partRow
                    ? Repeat(source, db, partRow, part, parser.EndOf(i) - end, goesOn) : run(part, parser.EndOf(i) - end);
            }

            rest = rest[end..];
        }

        storage.Aof.Writer.EndTransaction();
        return fault;
    }
}
