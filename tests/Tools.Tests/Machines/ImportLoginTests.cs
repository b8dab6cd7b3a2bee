using System.Text;
using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;
using Hexad.Transfer;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The files with the login of an import or export, and the settings of a source.</summary>
public sealed class ImportLoginTests
{
    [Fact, Trait("length", "long")]
    public void All_attempts_to_reach_a_source_share_one_TLS_context() => Play(static machines =>
    {
        machines.Type(1, "create");
        AssertExit(0, new VirtualTool(machines.World, static _ => Check()) { Machine = machines[1] });

        static int Check()
        {
            Assert.Same(TlsOf("rediss://one"), TlsOf("rediss://one"));
            Assert.NotSame(TlsOf("rediss://one"), TlsOf("rediss://other"));
            return 0;
        }

        static ClientTls? TlsOf(string url)
        {
            var machine = new MachineDirectory(Root);
            machine.WriteSecret("import-a", url);
            return SourceSecrets.RequestFor(machine, new("a", url, ImportMethod.Stream, ImportStage.Running, ""))!.FromCredentials.Tls;
        }
    });

    [Fact, Trait("length", "long")]
    public void Password_files_are_read_as_shells_and_editors_save_them() => Play(static machines =>
    {
        OldServers other = Prepare(machines, "");
        Assert.Contains("--password-file", machines.Type(1, $"import redis://{other.Machines[0]}", exitCode: 1));
        foreach (string verb in (string[])["import", "export"])
        {
            Assert.Contains("%40", machines.Type(1, $"{verb} redis://:p@10.2.0.1/w@{other.Machines[0]}", exitCode: 1));
            Assert.Contains("port is no number", machines.Type(1, $"{verb} redis://:p@10.2.0.1:63x9", exitCode: 1));
            string command = $"{verb} redis://{other.Machines[0]} --dry-run --password-file";
            foreach (Encoding encoding in (Encoding[])[Encoding.UTF8, Encoding.Unicode])
            {
                machines[1].Disk.Place($"/{verb}{encoding.CodePage}", encoding.GetBytes($"\uFEFF{OldServers.Password} \r\n"));
                machines.Type(1, $"{command} /{verb}{encoding.CodePage}");
            }

            machines[1].Disk.Place($"/{verb}", Encoding.ASCII.GetBytes($"default\n{OldServers.Password}\n"));
            Assert.Contains("must have one line", machines.Type(1, $"{command} /{verb}", exitCode: 1));
        }
    });

    [Fact, Trait("length", "long")]
    public void An_import_goes_on_without_settings_that_the_cluster_has_refused() => Play(static machines =>
    {
        // A source may have settings that Hexad lacks. Here a key has the reply to CONFIG GET.
        OldServers source = Prepare(machines, "rename-command CONFIG \"\"\nrename-command MGET CONFIG");
        source.Call("SET", "notify-keyspace-events", "?");
        VirtualTool first = machines.Begin(1, $"import {source.Url} --with-settings");
        while (!first.Output.Contains("leave --with-settings out")) Assert.False(first.WaitForExit(250), first.Output);
        first.Kill();
        machines.Type(1, "cli ft.create own schema title text");
        string output = machines.Type(1, $"import {source.Url} --force");
        Assert.Matches("(?s)loses its own: the index own.*and follows", output);
        Assert.DoesNotContain("Nothing was changed", output);
    });

    private static OldServers Prepare(SimulatedMachines machines, string options)
    {
        machines.Type(1, "create");
        for (int number = 2; number <= 3; number++) machines.Type(number, $"join {machines.Type(1, "token")}");
        machines.Type(1, "status --wait 60");
        return new OldServers(machines.World, ["10.2.0.1"], options);
    }
}
