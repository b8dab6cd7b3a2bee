using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Options;

namespace Hexad.OneServer;

/// <summary>The commands about what each node has for itself: options, users, cached scripts, files.</summary>
internal sealed class AllNodes(ErrandRunner runner)
{
    private const int MaxNamedNodes = 8, ScriptPatienceMs = 3_000;

    private static readonly string[] ownOptions =
        ["port", "bind", "bind-source-addr", "dir", "dbfilename", "cluster-machine", "cluster-scale-order", "availability-zone"];

    private CallsModule Calls => runner.Calls;

    /// <summary>Replies as the first node has, if all have succeeded or none has. Otherwise the error names those that have not.</summary>
    public static void Conclude(Errand errand, Answer[] answers)
    {
        Answer[] failed = Array.FindAll(answers, static answer => ErrorOf(answer) is not null);
        if (answers.Length == 0) errand.Fail("CLUSTERDOWN Hash slot not served");
        else if (failed.Length == 0 || failed.Length == answers.Length) errand.Relay(answers[0]);
        else
        {
            errand.Fail($"ERR Only {answers.Length - failed.Length} of {answers.Length} nodes have confirmed this command. "
                + string.Join("; ", failed.Take(MaxNamedNodes).Select(static one => $"{CallErrors.NameOf(one.Node!)}: {ErrorOf(one)}")));
        }
    }

    /// <summary>The first option in CONFIG SET that says where one node is, or where its files are.</summary>
    public static string? OwnOptionIn(Errand errand) => Enumerable.Range(1, (errand.Words.Length - 2) / 2)
        .Select(i => NodeOptions.Find(errand.Word(2 * i))?.Name)
        .FirstOrDefault(static name => name is not null && (ownOptions.Contains(name) || name.Split('-') is [.., "port" or "file" or "dir"]
            || name.Contains("-announce-", StringComparison.Ordinal)));

    public void SetOptions(Errand errand)
    {
        Dictionary<OptionId, string> values = [];
        for (int i = 2; i + 1 < errand.Words.Length; i += 2)
            if (NodeOptions.Find(errand.Word(i)) is { } option) values[option.Id] = LosslessUtf8.GetString(errand.Words[i + 1]);
        if (OwnOptionIn(errand) is { } name) errand.Fail(PortErrors.OwnOption(name));
        else if (Calls.Access.LocksOut(values)) errand.Fail(PortErrors.LocksNodesOut);
        else Change(errand);
    }

    /// <summary>This node runs it first: what it refuses changes no other.</summary>
    public void Change(Errand errand) => HereAndThere(errand, timeoutMs: 0, answers => Conclude(errand, answers));

    /// <summary>The same for ACL SETUSER, DELUSER and their like.</summary>
    public void ChangeNode(Errand errand)
    {
        string[] arguments = [.. errand.Words.Skip(2).Select(static word => Encoding.Latin1.GetString(word))];
        bool locksOut = errand.Word(1) == "setuser" ? Calls.Access.LocksOut(arguments[0], arguments[1..])
            : errand.Word(1) == "deluser" && Calls.Access.LocksOut(arguments.ToHashSet());
        if (locksOut) errand.Fail(PortErrors.LocksNodesOut);
        else Change(errand);
    }

    /// <summary>SCRIPT LOAD and FLUSH. A node that misses one has a cache that differs, which NOSCRIPT mends.</summary>
    public void ChangeScripts(Errand errand) => HereAndThere(errand, ScriptPatienceMs, answers => errand.Relay(answers[0]));

    /// <summary>SAVE, DEBUG RELOAD and their like.</summary>
    public void OnPrimaries(Errand errand) => runner.AskEach(runner.Members.Where(static node => node.ServesSlots),
        errand.For(ErrandRunner.OnNode, isRepeatable: true) with { TimeoutMs = int.MaxValue }, answers => Conclude(errand, answers));

    /// <summary>All data has been saved when the primary with the oldest dump has.</summary>
    public void LastSave(Errand errand) => Calls.AskAll(errand.For(ErrandRunner.OnNode, isRepeatable: true) with { AllowsMoving = true },
        answers =>
        {
            if (!errand.FailsWith(answers)) errand.Relay(answers.Parts.MinBy(static part => new RespReader(part.Body).Number())!);
        });

    public void OnAll(Errand errand) =>
        runner.AskEach(runner.Members, errand.For(ErrandRunner.OnNode, isRepeatable: true), answers => Conclude(errand, answers));

    /// <summary>SCRIPT KILL and FUNCTION KILL. The reply is that of a node with a script, and of one that goes on before all.</summary>
    public void Kill(Errand errand) => runner.AskEach(runner.Members.Where(static node => node.IsMyself || node.ServesSlots),
        errand.For(ErrandRunner.OnBusyNode, isRepeatable: true), answers => errand.Relay(answers.MinBy(static answer =>
            answer.Body.AsSpan().StartsWith("-NOTBUSY"u8) ? 3 : answer.Error is not null ? 2 : Errand.IsError(answer.Body) ? 0 : 1)!));

    /// <summary>The subcommands of DEBUG that look at one key.</summary>
    public void DebugKey(Errand errand) => AskOwner(errand, errand.Relay);

    public void DigestValues(Errand errand) => ErrandRunner.Gather(errand.Words[2..],
        (key, answered) => AskOwner(errand with { Words = [errand.Words[0], errand.Words[1], key] }, answered), answers =>
        {
            if (answers.Any(errand.FailsWith)) return;
            errand.Done([.. Errand.Ascii($"*{answers.Length}\r\n"), .. answers.SelectMany(static one => one.Body.Skip("*1\r\n".Length))]);
        });

    /// <summary>The digests of the shards, joined by XOR.</summary>
    public void Digest(Errand errand) => Calls.AskAll(errand.For(ErrandRunner.OnData, isRepeatable: true), answers =>
    {
        if (errand.FailsWith(answers)) return;
        byte[] sum = new byte[Sha1.Length], own = new byte[Sha1.Length];
        foreach (Answer part in answers.Parts.DistinctBy(static part => part.Node))
        {
            _ = Convert.FromHexString(new RespReader(part.Body).Text(), own, out _, out int length);
            for (int i = 0; i < length; i++) sum[i] ^= own[i];
        }

        errand.Done(Errand.Ascii($"+{Convert.ToHexStringLower(sum)}\r\n"));
    });

    private static string? ErrorOf(Answer answer) =>
        answer.Error ?? (Errand.IsError(answer.Body) ? Encoding.UTF8.GetString(new RespReader(answer.Body).Text()) : null);

    private void AskOwner(Errand errand, Action<Answer> done) =>
        Calls.Ask(SlotIndex.Of(errand.Words[2]).Value, errand.For(ErrandRunner.OnData, isRepeatable: true), done);

    private void HereAndThere(Errand errand, int timeoutMs, Action<Answer[]> done)
    {
        Question question = errand.For(ErrandRunner.OnNode, isRepeatable: true);
        Calls.AskNode(Calls.Myself, question, own =>
        {
            if (errand.FailsWith(own)) return;
            runner.AskEach(runner.Members.Where(node => !node.IsMyself && (timeoutMs == 0 || !node.IsFailed)),
                question with { TimeoutMs = timeoutMs }, others => done([own, .. others]));
        });
    }
}
