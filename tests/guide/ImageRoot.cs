using System.IO;
using System.Runtime.InteropServices;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The files of the image with the program under test, in which a process runs as a container runtime would start it.</summary>
internal sealed class ImageRoot
{
    public const string Entrypoint = "/usr/local/bin/docker-entrypoint.sh";

    /// <summary>The variables of the image. A native program ignores the second.</summary>
    public static readonly string[] Variables = ["PATH=/usr/local/bin:/usr/bin", "DOTNET_ROOT=/dotnet"];

    public ImageRoot(string folder)
    {
        Folder = folder;
        Outcome outcome = Shell.Run("sh", ["-ec", """
            "$0" "$1" "$2" && cd "$2" && mkdir proc dev dotnet && touch etc/resolv.conf etc/hosts
            """, SourceTree.PathTo("scripts/image-files"), SourceTree.Hexad, folder]);
        Assert.True(outcome.Code == 0, outcome.ToString());
    }

    public string Folder { get; }

    /// <summary>The arguments of <c>unshare</c> that make a command the first process of a container.</summary>
    /// <param name="program">It replaces the program of the image.</param>
    /// <param name="preparation">Lines for the shell, which run outside the image and may mount volumes.</param>
    /// <param name="user">UID:GID</param>
    /// <param name="command">Variables, and then the command.</param>
    public string[] Start(string program, string preparation, string user, string[] command)
    {
        string beside = Path.GetDirectoryName(Path.GetFullPath(program))!;
        string runtime = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        return ["--mount", "--pid", "--fork", "--kill-child", "sh", "-ec", $"""
            {preparation}
            mount -t proc proc '{Folder}/proc'
            mount --rbind /dev '{Folder}/dev'
            if [ -e '{beside}/hexad.dll' ]; then
                mount --bind '{beside}' '{Folder}/usr/lib/hexad'
                mount --bind '{runtime}' '{Folder}/dotnet'
                mount --bind /lib '{Folder}/lib'
            else
                mount --bind '{program}' '{Folder}/usr/lib/hexad/hexad'
            fi
            exec unshare --root='{Folder}' --wd=/data --setuid={user.Split(':')[0]} --setgid={user.Split(':')[1]} /usr/bin/env -i "$@"
            """, "container", .. Variables, .. command];
    }

    /// <summary>The first process of the container that this <c>unshare</c> has started; 0 before and after its life.</summary>
    public static int FirstProcessOf(int unshare) =>
        int.TryParse(Shell.Run("cat", [$"/proc/{unshare}/task/{unshare}/children"]).Output, out int child) ? child : 0;

    /// <summary>Runs a command, after variables, in a container that is running.</summary>
    public static Outcome Exec(int firstProcess, string user, string[] command, int limitMs = 600_000) => Shell.Run("nsenter",
    [
        $"--target={firstProcess}", "--mount", "--net", "--pid", "--root", "--wd", $"--setuid={user.Split(':')[0]}",
        $"--setgid={user.Split(':')[1]}", "/usr/bin/env", "-i", .. Variables, .. command,
    ], limitMs: limitMs);
}
