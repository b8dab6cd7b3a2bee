using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Host.Files;
using Hexad.Host.Native;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>Patterns of configuration files, and file systems that cannot sync a directory.</summary>
public sealed class ConfigFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-glob-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("d/[0-9]*.conf", "d/1.conf d/20.conf")]
    [InlineData("d/[!0-9]*.conf", "d/a.conf")]
    [InlineData("d/[[:digit:]].conf", "d/1.conf")]
    [InlineData("d/*/x.conf", "d/sub/x.conf")]
    [InlineData("d/*", "d/1.conf d/20.conf d/a.conf")]
    [InlineData("d/.*.conf", "d/.hidden.conf")]
    [InlineData("n[1]/x.conf", "n[1]/x.conf")]
    [InlineData("n[1]/*.conf", "n[1]/x.conf")]
    [InlineData("none/*.conf", "")]
    [InlineData("d/a.conf/*", "")]
    public void A_pattern_matches_as_in_a_shell(string pattern, string expected)
    {
        foreach (string name in (string[])["d/a.conf", "d/20.conf", "d/1.conf", "d/.hidden.conf", "d/sub/x.conf", "n[1]/x.conf"])
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_folder, name))!);
            File.WriteAllText(Path.Combine(_folder, name), name);
        }

        Assert.Equal(expected, string.Join(' ', ConfigFiles.Read(Path.Combine(_folder, pattern)).Select(file => file.Text ?? file.Error)));
    }

    [Fact]
    public void The_portable_host_accepts_a_file_that_has_no_sync()
    {
        using OpenFile file = new PortableFiles().Open("/proc/self/stat", OpenMode.Read, out _)!;
        Assert.Equal(SystemError.None, file.Sync(onlyData: true));
    }

    [Fact]
    public void A_directory_that_cannot_be_synced_causes_one_warning_and_no_error()
    {
        List<string> warnings = [];
        var folders = new FolderSync(warnings.Add);
        Assert.Equal(SystemError.None, folders.Sync(_folder));
        Assert.Empty(warnings);
        // This file system answers EINVAL, as some network file systems do.
        Assert.Equal((SystemError.None, SystemError.None), (folders.Sync("/proc"), folders.Sync("/proc")));
        Assert.Contains("cannot sync directories", Assert.Single(warnings), StringComparison.Ordinal);
        Assert.Equal(SystemError.NotFound, folders.Sync(Path.Combine(_folder, "none")));
    }
}
