using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Cli;
using Hexad.Commands;
using Hexad.Transfer;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What <c>import</c> reports about its source.</summary>
public sealed class ImportTests : IDisposable
{
    private const string Rest = "*** Not imported: 7 keys in DB 3. Only DB 0 is imported. " + HowToTakeAll
        + "*** Not imported: 2 function libraries. " + HowToTakeAll;

    private const string HowToTakeAll = "For a whole copy, add --cluster-copy --cluster-all-databases.\n";

    private readonly ScriptedNode _node = new('a', "0-16383");
    private readonly ScriptedCluster _cluster;
    private readonly ScriptedServer _source;
    private readonly string _state = Directory.CreateTempSubdirectory("hexad-state-").FullName;
    private int _keys = 2;
    private int _leftMs = -1;

    public ImportTests()
    {
        _cluster = new ScriptedCluster(_node);
        _source = new ScriptedServer(Answer);
    }

    public void Dispose()
    {
        _cluster.Dispose();
        _source.Dispose();
        Directory.Delete(_state, recursive: true);
    }

    [Fact]
    public void A_move_ends_with_what_it_has_left_and_what_it_has_done()
    {
        (int code, string output) = Import("--yes");
        Assert.Equal(0, code);
        Assert.EndsWith($"{Rest}[OK] Moved 2 keys from 127.0.0.1:{_source.Port} to 1 masters.\n", output, StringComparison.Ordinal);
        Assert.Contains("To keep them there, add --cluster-copy.", output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_copy_names_the_databases_that_the_cluster_lacks_and_what_the_source_hides()
    {
        (int code, string output) = Import("--copy", "--all-databases");
        Assert.Equal(0, code);
        Assert.Matches("(?s)Not imported: 2 function libraries.*7 keys in DB 3. The cluster.*Unknown: whether all writers", output);
        Assert.EndsWith($"[OK] Copied 2 keys from 127.0.0.1:{_source.Port} to 1 masters.\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_report_names_values_of_a_type_that_Hexad_lacks() => Assert.Contains(
        "2 values of the type graphdata cannot be copied, such as \"b\"", Import("--copy", "--dry-run").Output, StringComparison.Ordinal);

    [Fact]
    public void The_report_knows_all_types() =>
        Assert.Equal(DataTypes.All.Select(static type => Encoding.ASCII.GetString(type.Name)), ForeignValues.KnownTypes);

    [Fact]
    public void The_plan_of_an_import_names_the_deletion_and_what_stays_behind() =>
        Assert.EndsWith($"and delete them from the source\nNothing was changed.\n{Rest}", Import("--dry-run").Output,
            StringComparison.Ordinal);

    [Theory]
    [InlineData(-1, "RESTORE a 0 OK")]
    [InlineData(70, "RESTORE a 70 OK")]
    [InlineData(0, null)]
    [InlineData(-2, null)]
    public void A_key_that_expires_while_it_is_copied_does_not_become_permanent(int leftMs, string? command)
    {
        _leftMs = leftMs;
        Assert.Equal(0, Import("--copy").Code);
        Assert.Equal(command, _node.Server.Asked.FirstOrDefault(static asked => asked.StartsWith("RESTORE a", StringComparison.Ordinal)));
    }

    [Fact]
    public void An_import_that_continues_says_how_many_keys_keep_their_values()
    {
        _node.Replies["RESTORE b 0 OK"] = "-OOM no room\r\n";
        Assert.Equal(1, Import("--copy").Code);
        _node.Replies.Clear();
        _node.Replies["RESTORE a 0 OK"] = "-BUSYKEY Target key name already exists.\r\n";
        Assert.Contains("*** 1 keys were in the cluster already", Import("--copy").Output, StringComparison.Ordinal);
    }

    [Fact]
    public void An_import_overwrites_a_key_of_the_cluster_only_with_the_option_that_says_so()
    {
        _node.Replies["RESTORE a 0 OK"] = "-BUSYKEY Target key name already exists.\r\n";
        Assert.Matches("With --cluster-replace, .* overwrite those of the cluster, also newer ones", Import("--copy").Output);
        Assert.DoesNotContain("RESTORE a 0 OK REPLACE", _node.Server.Asked);
        Assert.Contains("[OK] Copied 2 keys", Import("--copy", "--replace").Output, StringComparison.Ordinal);
        Assert.Contains("RESTORE a 0 OK REPLACE", _node.Server.Asked);
    }

    [Fact]
    public void An_import_with_a_pattern_moves_no_key()
    {
        Assert.Equal(1, Import("--yes", "--pattern", "a*").Code);
        Assert.Empty(_source.Asked);
    }

    // The report objects to the type of the key b.
    private (int Code, string Output) Import(params string[] options) =>
        ScriptedCluster.Run(TribArguments.Parse(["import", "--force", .. options, _node.Address, "--from", $"127.0.0.1:{_source.Port}"],
            name => name == "XDG_STATE_HOME" ? _state : null, out _)!);

    private string Answer(string[] words)
    {
        if (words[0] == "MIGRATE") _keys = 0;
        return words[0] switch
        {
            "INFO" => ScriptedCluster.Bulk("number_of_libraries:2\r\ndb0:keys=2,expires=0\r\ndb3:keys=7,expires=1\r\n"),
            "DBSIZE" => $":{_keys}\r\n",
            "TYPE" => words[1] == "b" ? "+graphdata\r\n" : "+string\r\n",
            "PTTL" => $":{_leftMs}\r\n",
            "SCAN" => "*2\r\n$1\r\n0\r\n*2\r\n$1\r\na\r\n$1\r\nb\r\n",
            _ => "+OK\r\n",
        };
    }
}
