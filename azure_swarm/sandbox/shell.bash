# What the sandbox's shell reads. Your own settings come first, since they may change the prompt. They may also
# lead to Azure or to your states there, so the sandbox's variables are set again.
sandbox_variables=$(export -p)
[ ! -r ~/.bashrc ] || . ~/.bashrc
unset BASH_ENV "${!ARM_@}" "${!AZURE_@}" "${!DOCKER_@}" "${!PULUMI_@}" "${!SANDBOX_@}"
eval "$sandbox_variables"
builtin cd "$PWD"
PS1="(sandbox) ${PS1-}"
# So that `pulumi preview` needs no --stack.
if [ -e "$SANDBOX_PROJECT/Pulumi.dev.yaml" ] && ! pulumi stack --show-name > /dev/null 2>&1; then
    pulumi stack select --create dev
fi
