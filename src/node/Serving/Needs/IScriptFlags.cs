using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Says what a script will do, before it runs.</summary>
public interface IScriptFlags
{
    /// <summary>The flags of a command that runs a script, for this call.</summary>
    Flags FlagsOf(CommandRow row, in Arguments call);

    /// <summary>Whether it is certain that the script of this call uses no key but those that the call declares.</summary>
    bool UsesOnlyDeclaredKeys(CommandRow row, in Arguments call);

    /// <summary>Whether it may change Lua variables that a later run sees, so that it must not start again.</summary>
    bool KeepsState(CommandRow row, in Arguments call);

    /// <summary>
    /// Why a transaction must not begin, since a script would fail halfway: an error, or <see cref="ScriptRedirect.NeedsCopies"/>.
    /// </summary>
    string? RefusalOf(Session session, Transaction transaction);
}
