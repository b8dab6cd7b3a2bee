using System.Collections.Generic;
using System.Text;

namespace Hexad.Cli;

/// <summary>The commands by which the user has set up a connection, to be sent again on the next one.</summary>
internal sealed class SessionSettings
{
    private const string NameKey = "setname";
    private readonly OrderedDictionary<string, byte[][]> _settings = [];

    public SessionSettings(byte[]? name)
    {
        if (name is not null) SetName(name);
    }

    /// <summary>The last AUTH that has succeeded; null for the login of the command line.</summary>
    public byte[][]? Login { get; set; }

    /// <summary>The others, apart from the database and the protocol.</summary>
    public IEnumerable<byte[][]> Commands => _settings.Values;

    /// <summary>Notes a command that has succeeded. <paramref name="words"/> are its arguments in lower case.</summary>
    public void Note(string[] words, byte[][] arguments)
    {
        switch (words)
        {
            case ["auth", ..]:
                Login = arguments;
                break;
            case ["hello", ..]:
                NoteHello(words, arguments);
                break;
            case ["client", NameKey or "no-evict" or "no-touch" or "durability" or "capa", ..]:
                _settings[words[1]] = arguments;
                break;
            case ["readonly"]:
                _settings["readonly"] = arguments;
                break;
            case ["readwrite"]:
                _settings.Remove("readonly");
                break;
            case ["reset"]:
                Login = null;
                _settings.Clear();
                break;
        }
    }

    // HELLO [protover [AUTH username password] [SETNAME clientname]]
    private void NoteHello(string[] words, byte[][] arguments)
    {
        for (int i = 2; i + 1 < words.Length; i += words[i] == "auth" ? 3 : 2)
        {
            if (words[i] != "auth") SetName(arguments[i + 1]);
            else if (i + 2 < words.Length) Login = arguments[i..(i + 3)];
        }
    }

    private void SetName(byte[] name) => _settings[NameKey] = [Encoding.ASCII.GetBytes("CLIENT"), Encoding.ASCII.GetBytes("SETNAME"), name];
}
