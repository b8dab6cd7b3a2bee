using System;
using System.Diagnostics;
using System.IO;
using System.Threading.Tasks;
using Hexad.Processes;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>
/// A shell in new namespaces, with a program as <c>hexad</c> and with <c>calls/functions.sh</c>. All ports are free, all processes
/// end with it, and its directory and host name are always the same. So files that have these under a checksum can be recorded.
/// </summary>
internal sealed class Terminal : IDisposable
{
    public const string HowToGetFakeTime = "There is no libfaketime here (run scripts/prepare test)";
    private const string Home = "/var/local";
    private const int CommandLimitMs = 5 * Patience.UsualMs;

    private static readonly string[] Namespaces = ["--net", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc"];

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-terminal-").FullName;
    private readonly Process _shell;
    private int _commandCount;

    public Terminal(string program)
    {
        _shell = Shell.Start("unshare", [.. Namespaces, "sh"]);
        Require($"""
            cd '{_folder}' && mkdir bin home && mount --bind home {Home} && cd {Home} && ip link set lo up && hostname machine &&
            unset $(env | grep -oE '^(HEXAD|AWS|REDISCLI)_\w+') && umask 022 &&
            export PATH='{_folder}/bin':"$PATH" XDG_STATE_HOME='{_folder}' LC_ALL=C no_proxy='*' &&
            bucket_starter='{SourceTree.PathTo("tests/tools/start-bucket")}' bucket_port={FreePorts.Take(4)} &&
                . '{CallScript.Folder}/functions.sh'
            """);
        Install(program);
    }

    public static string SeaweedFs => SourceTree.PathTo(".servers/seaweedfs/bin/weed");

    public static bool HasFakeTime =>
        Array.Exists(Directory.GetDirectories("/usr/lib"), static folder => File.Exists($"{folder}/faketime/libfaketimeMT.so.1"));

    public static void SkipUnlessAvailable() => Assert.SkipUnless(
        Shell.Run("/bin/sh", ["-c", $"unshare {string.Join(' ', Namespaces)} ip link set lo up"]).Code == 0,
        "A network namespace cannot be made here");

    /// <summary>Makes a program the <c>hexad</c> of later commands.</summary>
    public void Install(string program) => Require($"ln -sf '{program}' '{_folder}/bin/hexad'");

    /// <summary>Runs a command. Its variables and background jobs stay for the next.</summary>
    public Outcome Run(string command)
    {
        // A background job keeps writing to the files of its command.
        string file = Path.Combine(_folder, $"{++_commandCount}");
        _shell.StandardInput.WriteLine($"{{ {command}\n}} </dev/null >'{file}.out' 2>'{file}.err'; echo $?");
        Task<string?> code = _shell.StandardOutput.ReadLineAsync();
        if (!code.Wait(CommandLimitMs))
        {
            _shell.Kill();
            throw new TimeoutException($"{command} has not ended:\n{File.ReadAllText($"{file}.out")}");
        }

        return code.Result is { } digits
            ? new Outcome(int.Parse(digits), File.ReadAllText($"{file}.out"), File.ReadAllText($"{file}.err"))
            : throw new InvalidOperationException($"The shell has ended at {command}: {_shell.StandardError.ReadToEnd()}");
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public string Require(string command)
    {
        Outcome outcome = Run(command);
        return outcome.Code == 0 ? outcome.Output.TrimEnd() : throw new InvalidOperationException($"{command}: {outcome}");
    }

    public void Dispose()
    {
        _shell.StandardInput.Close();
        _shell.WaitForExit();
        _shell.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
