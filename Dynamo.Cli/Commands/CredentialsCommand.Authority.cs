using System.CommandLine;
using Dynamo.Cli.Security;

namespace Dynamo.Cli.Commands;

// `dynamo credentials ca`
internal static partial class CredentialsCommand
{
    private static Command Extend() =>
        InFolder(new Command("extend", "Signs the CA's key for another ten years. All certificates stay valid."), (parsed, path) =>
        {
            using var folder = new CredentialFolder(path);
            var issuer = new Issuer(folder, Now);
            Print(parsed, $"The CA {issuer.Name} now expires on {DayOf(issuer.Extend())}. {RootHint(folder)}");
        });

    private static Command Rekey() =>
        InFolder(new Command("rekey", "Gives the CA a new key under the same name. The former key stays trusted."), (parsed, path) =>
        {
            using var folder = new CredentialFolder(path);
            var issuer = new Issuer(folder, Now).Rekey();
            if (issuer.HasAmbiguousRoots)
            {
                Note(parsed, "warning: the former root has no key identifier, so HTTPS callers with both roots may refuse "
                    + "a node's old certificate: renew the nodes as soon as the roots are everywhere");
            }
            Print(parsed, $"The CA {issuer.Name} has a new key. {RootHint(folder)}");
            Print(parsed, "Only then renew every name, restart the nodes in turn, and run 'dynamo credentials ca retire'.");
        });

    private static Command RetireKey() =>
        InFolder(new Command("retire", "Removes the CA's former key. Restart the nodes in turn first."), (parsed, path) =>
        {
            using var folder = new CredentialFolder(path);
            var issuer = new Issuer(folder, Now);
            issuer.Retire();
            Print(parsed, $"Removed the former key of the CA {issuer.Name}. {RootHint(folder)}");
        });

    private static string RootHint(CredentialFolder folder) =>
        $"Copy the folder of every node and client again, and give {folder.Authority.Path} to HTTPS callers and linked sites.";
}
