using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The program under test, installed with all its names.</summary>
public sealed class Installation
{
    private Installation(string folder) => Folder = folder;

    /// <summary>The directory with bin/ and etc/.</summary>
    public string Folder { get; }

    /// <summary>The main program.</summary>
    public string Hexad => Program("hexad");

    /// <summary>The path of a program.</summary>
    public string Program(string name) => Path.Combine(Folder, "bin", name);

    /// <summary>The installed sample configuration.</summary>
    public string Sample => File.ReadAllText(Path.Combine(Folder, "etc", "hexad.conf"));

    /// <summary>Installs the programs into a directory.</summary>
    public static Installation Make(string folder)
    {
        if (SourceTree.Hexad == SourceTree.PathTo("out/hexad"))
        {
            Outcome installed = Shell.Run("/bin/sh", [SourceTree.PathTo("scripts/install"), folder]);
            Assert.True(installed.Code == 0, installed.ToString());
            return new Installation(folder);
        }

        string binary = SourceTree.Hexad;
        Assert.True(File.Exists(binary), $"There is no {binary}: build it first.");
        Directory.CreateDirectory(Path.Combine(folder, "bin"));
        Directory.CreateDirectory(Path.Combine(folder, "etc"));
        foreach (string name in (string[])["hexad", "redis-server", "redis-cli", "redis-trib", "redis-trib.rb"])
        {
            // Not a link, because the build for the .NET runtime looks for its libraries next to the real file.
            string script = $"#!/bin/sh\nexec '{binary}'{(name == "hexad" ? "" : " " + Word(name))} \"$@\"\n";
            string file = Path.Combine(folder, "bin", name);
            File.WriteAllText(file, script);
            Shell.Run("/bin/chmod", ["755", file]);
        }

        File.WriteAllText(Path.Combine(folder, "etc", "hexad.conf"), Shell.Run(binary, ["sample-config"]).Output);
        return new Installation(folder);
    }

    private static string Word(string name) => name switch { "redis-server" => "server", "redis-cli" => "cli", _ => "trib" };
}
