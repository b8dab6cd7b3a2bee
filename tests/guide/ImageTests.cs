using System;
using System.Formats.Tar;
using System.IO;
using System.IO.Compression;
using System.Linq;
using System.Text.Json.Nodes;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The files of the container image.</summary>
public sealed class ImageTests : IDisposable
{
    private const int BlockBytes = 512;
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-image-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_layer_is_a_whole_tar_with_licences_and_with_certificates_where_OpenSSL_looks()
    {
        Assert.SkipUnless(Shell.Run("/bin/sh", ["-c", "command -v umoci"]).Code == 0, "umoci is not installed");
        string image = Path.Combine(_folder, "image.tar"), root = Directory.CreateDirectory(Path.Combine(_folder, "root")).FullName;
        Outcome outcome = Shell.Run(SourceTree.PathTo("scripts/image"), ["/bin/true", image]);
        Assert.True(outcome.Code == 0, outcome.ToString());
        TarFile.ExtractToDirectory(image, _folder, overwriteFiles: true);
        string name = (string)JsonNode.Parse(File.ReadAllText(Path.Combine(_folder, "manifest.json")))![0]!["Layers"]![0]!;
        using var layer = new MemoryStream();
        using (var packed = new GZipStream(File.OpenRead(Path.Combine(_folder, name)), CompressionMode.Decompress)) packed.CopyTo(layer);
        Assert.Equal(0, layer.Length % BlockBytes);
        Assert.Equal(new byte[2 * BlockBytes], layer.ToArray()[^(2 * BlockBytes)..]);

        Assert.Equal(0, Shell.Run("tar", ["-xf", Path.Combine(_folder, name), "-C", root]).Code);
        string folderOfOpenSsl = Shell.Run("openssl", ["version", "-d"]).Output.Split('"')[1];
        string bundle = File.ResolveLinkTarget($"{root}{folderOfOpenSsl}/cert.pem", returnFinalTarget: true)!.FullName;
        Assert.StartsWith(root, bundle);
        Assert.Contains("BEGIN CERTIFICATE", File.ReadAllText(bundle));
        Assert.Superset(
            ((string[])["hexad", "libc6", "busybox-static", "bash", "ca-certificates"]).ToHashSet(),
            Directory.GetFiles(root + "/usr/share/doc", "copyright", SearchOption.AllDirectories)
                .Select(static file => Path.GetFileName(Path.GetDirectoryName(file)!)).ToHashSet());
        Assert.Contains(".NET Foundation", File.ReadAllText(root + "/usr/share/doc/hexad/copyright"));
        Assert.True(File.Exists(root + "/usr/share/common-licenses/LGPL-2.1"));
    }
}
