using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Processes;

namespace Hexad.Releases.Tests;

/// <summary>Runs each <see cref="ComparedCall"/> with a release and with a candidate, in terminals of their own.</summary>
internal sealed class Comparison : IDisposable
{
    private readonly Terminal _release, _candidate;

    public Comparison(string release, string candidate) => (_release, _candidate) = (Open(release), Open(candidate));

    public static string Folder => SourceTree.PathTo("tests/Releases.Tests/comparisons");

    public static List<ComparedCall> Script(string name) => ComparedCall.Parse(File.ReadLines(Path.Combine(Folder, $"{name}.txt")));

    /// <summary>Runs all calls, unless the candidate fails at one that later calls build on.</summary>
    /// <param name="patienceMs">For how long a query is repeated, since other nodes learn of a change after the call has returned.</param>
    public List<Result> Run(IEnumerable<ComparedCall> script, int patienceMs = Patience.UsualMs)
    {
        List<Result> results = [];
        foreach (ComparedCall call in script)
        {
            // Once the states have diverged, every later query would use up its patience.
            bool waits = call.Kind == ComparedCall.Mark.Query && results.TrueForAll(static result => result.IsAsListed);
            Result result = Repeat(call, waits ? patienceMs : 0);
            if (!call.Fits(result.Release)) throw new InvalidDataException($"The release contradicts the mark of {call}: {result.Release}");
            results.Add(result);
            if (call.Kind == ComparedCall.Mark.Success && result is { IsAsListed: false, Candidate.Code: not 0 }) break;
        }

        return results;
    }

    public void Dispose()
    {
        _release.Dispose();
        _candidate.Dispose();
    }

    private static Terminal Open(string program)
    {
        var terminal = new Terminal(program);
        terminal.Require($". '{Folder}/functions.sh'");
        return terminal;
    }

    private Result Repeat(ComparedCall call, int patienceMs)
    {
        Result? result = null;
        long deadline = Environment.TickCount64 + patienceMs;
        Patience.Until(() =>
        {
            Task<Outcome> release = Task.Run(() => _release.Run(call.Command));
            Outcome candidate = _candidate.Run(call.Command);
            result = new Result(call, release.Result, candidate);
            return (result.IsAsListed && call.Fits(result.Release)) || Environment.TickCount64 >= deadline;
        }, $"both programs answer {call}", int.MaxValue);
        return result!;
    }

    public sealed record Result(ComparedCall Call, Outcome Release, Outcome Candidate)
    {
        public string[] Difference { get; } = Call.Difference(Release, Candidate);

        public bool IsAsListed => Difference.SequenceEqual(Call.Accepted);

        public override string ToString() => string.Join("\n  ", (string[])
        [
            $"{Call}",
            .. Difference,
            .. Call.Accepted.Except(Difference).Select(static line => $"accepted, but not found: {line}"),
            Candidate.Code == Release.Code ? "" : $"The candidate has ended with {Candidate}",
        ]);
    }
}
