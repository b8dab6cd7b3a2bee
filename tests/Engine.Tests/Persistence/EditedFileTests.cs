using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>Files of a node that have been emptied, cut, or saved by an editor.</summary>
public sealed class EditedFileTests
{
    private readonly Family _family = new();

    [Theory]
    [InlineData("", "is empty")]
    [InlineData("RED", "does not begin with an RDB header")]
    [InlineData("\0\0\0\0\0\0\0\0\0\0\0\0", "does not begin with an RDB header")]
    public void A_base_in_RDB_format_without_its_content_stops_the_start(string content, string message)
    {
        NetHost node = Stopped();
        node.Disk[node.Disk.Keys.Single(name => name.EndsWith(".base.rdb", StringComparison.Ordinal))] = Encoding.ASCII.GetBytes(content);
        Boot(node);
        Assert.Equal(1, node.ExitCode);
        Assert.Contains(node.Lines, line => line.Contains(".base.rdb " + message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void An_empty_base_of_commands_is_valid_and_so_is_a_manifest_from_an_editor(string encoding)
    {
        NetHost node = Stopped();
        node.Disk[AofTests.Folder + "appendonly.aof.1.base.aof"] = [];
        node.Disk[AofTests.Manifest] = Encoding.GetEncoding(encoding)
            .GetBytes("\uFEFFfile appendonly.aof.1.base.aof seq 1 type b\r\nfile appendonly.aof.1.incr.aof seq 1 type i\r\n\r\n");
        Boot(node);
        Assert.Equal("$1\r\n1\r\n", node.Connect().Run("GET a"));
    }

    [Fact]
    public void An_increment_that_a_cut_manifest_does_not_name_is_reported_and_kept()
    {
        NetHost node = Stopped();
        byte[] manifest = node.Disk[AofTests.Manifest], writes = node.Disk[AofTests.Increment];
        node.Disk[AofTests.Manifest] = manifest[..(Array.IndexOf(manifest, (byte)'\n') + 1)];
        Boot(node);
        Assert.Contains(node.Lines, line => line.Contains("is NOT loaded, since the manifest does not name it", StringComparison.Ordinal));
        Assert.Equal(writes, node.Disk.Single(file => file.Key.Contains(".orphan-", StringComparison.Ordinal)).Value);
    }

    [Theory]
    [InlineData("a\tb\nc")]
    [InlineData("a\rb é")]
    public void A_manifest_is_read_again_whatever_its_files_are_called(string name)
    {
        NetHost node = _family.Add(25_060, options => (options.AppendOnly, options.AppendFileName) = (true, name));
        _family.Net.Run(100);
        _family.Run(node, "SET a 1");
        _family.Net.Run(50);
        node.Kill();
        Boot(node);
        Assert.Equal("$1\r\n1\r\n", node.Connect().Run("GET a"));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void A_cluster_configuration_from_an_editor_keeps_the_identity_of_the_node(string encoding)
    {
        (NodeNet net, NetHost node, _) = NetScene.Fresh();
        string id = NetScene.Id(node), text = Encoding.ASCII.GetString(node.Disk["nodes.conf"]);
        node.Kill();
        node.Disk["nodes.conf"] = Encoding.GetEncoding(encoding).GetBytes("\uFEFF" + text.TrimEnd().ReplaceLineEndings("\r\n"));
        node.Boot();
        net.Run(100);
        Assert.Null(node.ExitCode);
        Assert.Equal(id, NetScene.Id(node));
    }

    private NetHost Stopped()
    {
        NetHost node = AofTests.Logging(_family);
        _family.Run(node, "SET a 1");
        node.Kill();
        return node;
    }

    private void Boot(NetHost node)
    {
        node.Boot();
        _family.Net.Run(50);
    }
}
