using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>Lists the servers that an import would use, and tries the commands that it and its cut-over need.</summary>
internal sealed class SourceRights(ScanSource source, ImportMethod method, ImportFindings findings)
{
    private const int SampleKeys = 100;

    // No server has this key. A node of a cluster checks the command's permission before it redirects.
    private static readonly byte[] Absent = SourceCommand.Word("hexad:probe");

    public void CheckReads()
    {
        foreach (ScannedServer server in source.Primaries)
        {
            if (RefusalOfReads(server) is not { } refusal) continue;
            string problem = $"{server.Node.Address} refuses to be read: {refusal.TrimEnd('.', ' ')}.";
            if (method == ImportMethod.Scan) findings.Add("read-refused", ImportSeverity.Obstacle, problem);
            else findings.Add("read-refused", ImportSeverity.Warning, $"{problem} So the cut-over cannot compare the data.");
        }
    }

    public void CheckMembers(SourceView view, Credentials login)
    {
        Endpoint[] members = method == ImportMethod.Stream ? CutOverAttempt.MembersOf(view) : [];
        Endpoint[] others = [.. members.Except(view.Primaries.Select(static primary => primary.Address))];
        IEnumerable<string> read = source.Primaries.Select(static server => server.Node.Address);
        findings.Add("servers", ImportSeverity.Note, $"The import reads from {string.Join(", ", read)}."
            + (others.Length == 0 ? "" : $" Its cut-over also closes {string.Join<Endpoint>(", ", others)}."));
        if (method != ImportMethod.Stream) return;
        foreach (AbsentMember member in view.Shards.SelectMany(static shard => shard.Absent))
            findings.Add("member-absent", ImportSeverity.Warning, $"The cut-over cannot close the replica {member}.");
        bool isInUse = view.Primaries.Any(static primary => InfoText.Field(primary.Text, "min_slaves_good_slaves") is not null);
        findings.Add("counts-as-replica", isInUse ? ImportSeverity.Warning : ImportSeverity.Note,
            "The source counts the import as a replica for min-replicas-to-write, but not for WAIT or FAILOVER."
            + (isInUse ? " It uses that option, so it accepts writes with one real replica fewer." : ""));

        using var fence = new SourceFence(new SourceServer(view.Servers[0].Address, login with { Sentinel = null }), members);
        fence.Check();
        foreach (MemberFence member in fence.Members)
        {
            if (member.Failure is { } failure)
            {
                findings.Add("cannot-close", ImportSeverity.Warning, $"The cut-over cannot make {member.Address} refuse writes "
                    + $"({failure.Message}). You will have to stop its writers, and accept that.");
            }

            if (member is { IsConnected: true, IsExclusive: false })
                findings.Add("client-refused", ImportSeverity.Warning, MemberFence.WithoutRights(member.Address));
        }
    }

    private string? RefusalOfReads(ScannedServer server)
    {
        List<byte[][]> probes =
        [
            .. ((string[])["DUMP", "EXISTS", server.ExpirationCommand]).Select(static name => (byte[][])[SourceCommand.Word(name), Absent]),
            .. server.Databases.Where(static it => it > 0).Take(1).SelectMany(static it => (string[])[$"SELECT {it}", "SELECT 0"])
                .Select(SourceCommand.Words),
            .. method == ImportMethod.Stream && InfoText.Number(server.Info, "number_of_libraries") > 0
                ? [SourceCommand.Words("FUNCTION LIST")] : (byte[][][])[],
            SourceCommand.Words($"SCAN 0 COUNT {SampleKeys}"),
        ];
        List<Reply> replies = server.CallAll(probes);
        // A login that is limited to the application's keys may not name the absent one. The real ones decide.
        Reply? refusal = replies.Find(PermissionProbe.IsRefusalOfCommand);
        IEnumerable<byte[]> keys = replies[^1].Elements is [_, var names] ? names.Elements.Select(static name => name.Bytes) : [];
        return (refusal ?? server.CallForEach("EXISTS", keys).Find(PermissionProbe.IsRefusal))?.Text;
    }
}
